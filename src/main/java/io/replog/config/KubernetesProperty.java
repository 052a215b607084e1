package io.replog.config;

import static io.replog.config.SettingType.bool;
import static io.replog.config.SettingType.duration;
import static io.replog.config.SettingType.objectName;
import static io.replog.config.SettingType.url;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** The settings of a node in Kubernetes: a part of the table of {@link Property}. */
final class KubernetesProperty {
  static final SettingTable ALL = new SettingTable();

  private static final Path NAMESPACE_OF_THE_POD =
      Path.of("/var/run/secrets/kubernetes.io/serviceaccount/namespace");

  public static final Property<Boolean> ENABLED =
      ALL.setting("kubernetes.enabled", bool(), "false")
          .describedAs(
              "A master finds its secondaries with the Kubernetes API, and a secondary that is"
                  + " scaled away leaves the configuration before it stops. The Helm chart sets"
                  + " it.");
  public static final Property<String> NAMESPACE =
      ALL.setting("kubernetes.namespace", objectName())
          .variable("POD_NAMESPACE", objectName(), null)
          .describedAs(
              "The namespace of the objects below. Default: the namespace of the pod's service"
                  + " account.");
  public static final Property<String> STATEFUL_SET =
      ALL.setting("kubernetes.stateful-set", objectName(), "replog-secondary")
          .describedAs(
              "The StatefulSet of the secondaries. Its `spec.replicas` is the number of secondaries"
                  + " that the cluster should have.");
  public static final Property<String> SERVICE =
      ALL.setting("kubernetes.service", objectName(), "replog-secondary")
          .describedAs(
              "The headless Service of the secondaries. It needs a port named `http` and"
                  + " `publishNotReadyAddresses`.");
  public static final Property<String> CLIENT_SERVICE =
      ALL.setting("kubernetes.client-service", objectName())
          .describedAs(
              "The Service that leads clients to the masters. With it, a master holds appends for"
                  + " up to 10 s during a takeover, moves its clients before it stops, stays ready"
                  + " without a leader, takes silent masters out of the Service, and reports"
                  + " Events. The Helm chart sets it.");
  public static final Property<String> RECORD =
      ALL.setting("kubernetes.record", objectName(), "replog-cluster")
          .describedAs(
              "The ConfigMap with the cluster record, which names the master that founded the"
                  + " cluster. Keep it as long as the data.");
  public static final Property<URI> API =
      ALL.setting("kubernetes.api", url())
          .describedAs(
              "The URL of an API server that needs no credentials, for tests. Default: the API"
                  + " server of the pod's service account, else of `KUBECONFIG`.");
  public static final Property<Duration> LEAVE_WITHIN =
      ALL.setting(
              "kubernetes.leave-within", duration(Duration.ZERO, Property.LONGEST_TIMEOUT), "20s")
          .describedAs(
              "The longest time that a stopping secondary keeps serving while the master removes it"
                  + " from the configuration. Must be below the pod's termination grace period.");
  public static final Property<Duration> REPLACED_WITHIN =
      ALL.setting(
              "kubernetes.replaced-within", duration(Duration.ZERO, Property.LONGEST_TIMEOUT), "0s")
          .describedAs(
              "The longest time that a stopping master keeps serving until the pod that replaces it"
                  + " has started and needs the same data directory. `0s`: no pod shares the"
                  + " directory. Must be below the pod's termination grace period.");

  private KubernetesProperty() {}

  /**
   * Returns the settings for Kubernetes, null where it is not enabled.
   *
   * @param declared whether the secondaries are a declared list
   */
  static NodeSettings.@Nullable Kubernetes settings(Settings all, NodeKind kind, boolean declared) {
    if (!all.get(ENABLED)) {
      return null;
    }
    if (kind == NodeKind.MASTER && declared) {
      throw new InvalidSettingException(
          "%s is set, and so is %s; the secondaries are either declared or found by Kubernetes"
              .formatted(all.source(Property.SECONDARIES), all.source(ENABLED)));
    }
    return new NodeSettings.Kubernetes(
        all.find(API).orElse(null),
        // a secondary does not use the API and has no service account
        all.find(NAMESPACE).orElseGet(() -> kind == NodeKind.MASTER ? namespaceOfThisPod() : ""),
        all.get(STATEFUL_SET),
        all.get(SERVICE),
        all.get(RECORD),
        all.scheme(),
        all.get(LEAVE_WITHIN),
        all.get(REPLACED_WITHIN),
        kind == NodeKind.MASTER ? all.find(CLIENT_SERVICE).orElse(null) : null);
  }

  private static String namespaceOfThisPod() {
    try {
      return Files.readString(NAMESPACE_OF_THE_POD).strip();
    } catch (IOException e) {
      throw new InvalidSettingException(
          "REPLOG_KUBERNETES_NAMESPACE is needed: no service account is mounted that names the"
              + " namespace; it must be "
              + NAMESPACE.type().allowed());
    }
  }
}
