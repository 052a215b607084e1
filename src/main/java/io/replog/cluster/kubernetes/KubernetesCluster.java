package io.replog.cluster.kubernetes;

import io.micronaut.context.ApplicationContext;
import io.micronaut.kubernetes.discovery.KubernetesDiscoveryClient;
import io.replog.cluster.ClusterRecords;
import io.replog.cluster.MemberListener;
import io.replog.cluster.MemberSource;
import io.replog.config.NodeSettings;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;

/**
 * Connects a master with Kubernetes: the members and the cluster record. It makes no calls before
 * {@link #start}.
 */
public final class KubernetesCluster implements AutoCloseable {
  /** Name of the framework's environment that enables its discovery client. */
  public static final String ENVIRONMENT = "k8s";

  /** A restarted master usually leads again within this time. */
  private static final Duration TAKEOVER_TIME = Duration.ofSeconds(2);

  private final NodeSettings.Kubernetes settings;
  private final ScheduledExecutorService calls =
      Executors.newSingleThreadScheduledExecutor(
          Thread.ofPlatform().name("kubernetes-api").daemon(true).factory());
  private final KubernetesMembers members;
  private final KubernetesRecords records;

  public KubernetesCluster(NodeSettings.Kubernetes settings) {
    KubernetesApi api = new KubernetesApi(settings, KubernetesApi.LIMIT);
    this.settings = settings;
    this.members = new KubernetesMembers(api, settings, calls);
    this.records = new KubernetesRecords(api, settings, calls);
  }

  public MemberSource members() {
    return members;
  }

  public ClusterRecords records() {
    return records;
  }

  /** Configuration properties for the framework's discovery client. */
  public Map<String, Object> properties() {
    String discovery = "kubernetes.client.discovery.";
    String service = discovery + "services." + KubernetesMembers.SERVICE_ID + ".";
    Map<String, Object> properties = new LinkedHashMap<>();
    properties.put(ApiPing.ACTIVE, true);
    properties.put("kubernetes.client.namespace", settings.namespace());
    // without a watch, the client returns an empty list whenever the API server is unavailable
    properties.put(discovery + "mode-configuration.endpoint.watch.enabled", true);
    properties.put(service + "name", settings.service());
    properties.put(service + "namespace", settings.namespace());
    properties.put(service + "port", KubernetesMembers.PORT_NAME);
    // otherwise the node would not be ready while the API server is unavailable
    properties.put("endpoints.health.kubernetes.enabled", false);
    if (settings.api() != null) {
      properties.put("kubernetes.client.base-path", settings.api().toString());
    }
    return properties;
  }

  /**
   * Starts to look for members.
   *
   * @param knowsMembers whether the node knows members from its last run. It then takes over sooner
   *     if the Kubernetes client, whose start needs 1 s of CPU time, starts later.
   */
  public void start(ApplicationContext context, MemberListener listener, boolean knowsMembers) {
    members.start(
        listener,
        () -> context.getBean(KubernetesDiscoveryClient.class),
        context.getBean(InformerHealth.class),
        knowsMembers ? TAKEOVER_TIME : Duration.ZERO);
  }

  @Override
  public void close() {
    members.close();
    calls.shutdownNow();
  }
}
