package io.replog.cluster.kubernetes;

import java.io.IOException;
import java.time.Duration;

/**
 * The program of the chart's {@code scale-hook.yaml}, because the image has no kubectl: {@code
 * ScaleHook NAMESPACE STATEFUL_SET REPLICAS}.
 */
public final class ScaleHook {
  private ScaleHook() {}

  public static void main(String[] args) throws IOException {
    var api = new KubernetesApi(args[0], null, Duration.ofSeconds(20));
    ClusterObjects.found(api.scale(args[1], Integer.parseInt(args[2])));
    System.exit(0); // the client's connection would keep the JVM alive
  }
}
