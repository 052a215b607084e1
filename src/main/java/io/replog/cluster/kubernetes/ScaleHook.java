package io.replog.cluster.kubernetes;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import java.io.IOException;
import java.time.Duration;

/**
 * The program of the chart's {@code scale-hook.yaml}, because the image has no kubectl: {@code
 * ScaleHook NAMESPACE STATEFUL_SET REPLICAS DEPLOYMENT}.
 *
 * <p>It takes the field {@code replicas} of both workloads from its managers, so that Helm can
 * change it in one request with the policy for the claims. It scales nothing, and ignores {@code
 * REPLICAS}. That argument keeps its place, because chart and image may be one version apart.
 */
public final class ScaleHook {
  private ScaleHook() {}

  public static void main(String[] args) throws IOException {
    var api = new KubernetesApi(args[0], null, Duration.ofSeconds(20));
    releaseReplicas(api, "statefulsets/" + args[1]);
    releaseReplicas(api, "deployments/" + args[3]);
    System.exit(0); // the client's connection would keep the JVM alive
  }

  private static void releaseReplicas(KubernetesApi api, String workload) throws IOException {
    KubernetesApi.Answer present = api.workload(workload);
    if (!(present instanceof KubernetesApi.Answer.Missing)
        && ClusterObjects.found(present).getAsJsonObject("metadata").get("managedFields")
            instanceof JsonArray managers) {
      ClusterObjects.found(api.setManagedFields(workload, withoutReplicas(managers)));
    }
  }

  /** Returns the entries of {@code managedFields} without their claim to the replicas. */
  static JsonArray withoutReplicas(JsonArray managers) {
    JsonArray rest = new JsonArray();
    for (JsonElement manager : managers.deepCopy()) {
      JsonObject fields = manager.getAsJsonObject().getAsJsonObject("fieldsV1");
      if (fields.get("f:spec") instanceof JsonObject spec
          && spec.remove("f:replicas") != null
          && spec.isEmpty()) {
        fields.remove("f:spec");
      }
      if (!fields.isEmpty()) {
        rest.add(manager);
      }
    }
    return rest;
  }
}
