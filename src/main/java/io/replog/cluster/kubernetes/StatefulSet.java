package io.replog.cluster.kubernetes;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import io.replog.cluster.Member;
import io.replog.cluster.Workload;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The fields that replog needs from the StatefulSet of the secondaries. Ignores all other fields.
 */
record StatefulSet(JsonObject object) {
  private static final int PORT = 8081;
  private static final String PORT_NAME = "http";

  /** The chart sets this annotation together with zero replicas. */
  private static final String PAUSED = "replog.io/paused-replicas";

  /**
   * The desired secondaries. The node id is {@code secondary-} and the ordinal of the pod, the URL
   * contains the stable host name of the pod.
   */
  Workload workload(String scheme, String namespace, String service) {
    int first = number(child(spec(), "ordinals"), "start").orElse(0);
    int replicas = number(spec(), "replicas").orElse(1);
    int port = port();
    List<Member> members =
        IntStream.range(first, first + replicas)
            .mapToObj(
                ordinal ->
                    new Member(
                        Workload.nodeId(ordinal),
                        "%s://%s-%d.%s.%s.svc:%d"
                            .formatted(scheme, name(), ordinal, service, namespace, port)))
            .toList();
    JsonObject annotations = child(object.getAsJsonObject("metadata"), "annotations");
    return new Workload(
        "the StatefulSet " + name(),
        first,
        members,
        !deletesDisks("whenScaled"),
        annotations != null && annotations.has(PAUSED));
  }

  String name() {
    return object.getAsJsonObject("metadata").get("name").getAsString();
  }

  String uid() {
    return object.getAsJsonObject("metadata").get("uid").getAsString();
  }

  /** The {@code ownerReferences} of an object that Kubernetes deletes with this StatefulSet. */
  JsonArray asOwner() {
    JsonObject reference = new JsonObject();
    reference.addProperty("apiVersion", "apps/v1");
    reference.addProperty("kind", "StatefulSet");
    reference.addProperty("name", name());
    reference.addProperty("uid", uid());
    JsonArray references = new JsonArray();
    references.add(reference);
    return references;
  }

  /** A copy of the labels, empty if there are none. */
  JsonObject labels() {
    JsonObject labels = child(object.getAsJsonObject("metadata"), "labels");
    return labels == null ? new JsonObject() : labels.deepCopy();
  }

  /** Returns whether the disks of the pods are deleted with the StatefulSet. */
  boolean takesDataWithIt() {
    return deletesDisks("whenDeleted");
  }

  private boolean deletesDisks(String when) {
    JsonObject retention = child(spec(), "persistentVolumeClaimRetentionPolicy");
    boolean deletes =
        retention != null
            && retention.has(when)
            && retention.get(when).getAsString().equals("Delete");
    JsonElement claims = spec().get("volumeClaimTemplates");
    return deletes || claims == null || claims.getAsJsonArray().isEmpty();
  }

  /** The container port named {@code http}, or replog's default port if there is none. */
  private int port() {
    JsonObject template = child(spec(), "template");
    JsonObject pod = template == null ? null : child(template, "spec");
    JsonElement containers = pod == null ? null : pod.get("containers");
    if (containers == null) {
      return PORT;
    }
    for (JsonElement container : containers.getAsJsonArray()) {
      JsonElement ports = container.getAsJsonObject().get("ports");
      if (ports == null) {
        continue;
      }
      for (JsonElement port : ports.getAsJsonArray()) {
        JsonElement name = port.getAsJsonObject().get("name");
        if (name != null && name.getAsString().equals(PORT_NAME)) {
          return port.getAsJsonObject().get("containerPort").getAsInt();
        }
      }
    }
    return PORT;
  }

  private JsonObject spec() {
    return object.getAsJsonObject("spec");
  }

  private static @Nullable JsonObject child(JsonObject parent, String name) {
    return parent.has(name) && parent.get(name).isJsonObject()
        ? parent.getAsJsonObject(name)
        : null;
  }

  private static Optional<Integer> number(@Nullable JsonObject parent, String name) {
    return parent == null || !parent.has(name)
        ? Optional.empty()
        : Optional.of(parent.get(name).getAsInt());
  }
}
