package io.replog.config;

import static io.replog.config.SettingType.bool;
import static io.replog.config.SettingType.objectName;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** The settings from which {@link NodeSettings.Kubernetes} derives a component, or its absence. */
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
  public static final Property<String> CLIENT_SERVICE =
      ALL.setting("kubernetes.client-service", objectName())
          .describedAs(
              "The Service that leads clients to the masters. With it, a master holds appends for"
                  + " up to 10 s during a takeover, moves its clients before it stops, stays ready"
                  + " without a leader, takes silent masters out of the Service, labels the masters"
                  + " with their roles, publishes the CA certificate, and reports Events. The Helm"
                  + " chart sets it.");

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
    return all.group(
        NodeSettings.Kubernetes.class,
        // a secondary does not use the API and has no service account
        all.find(NAMESPACE).orElseGet(() -> kind == NodeKind.MASTER ? namespaceOfThisPod() : ""),
        all.scheme(),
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
