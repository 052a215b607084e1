package io.replog.cluster.kubernetes;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import io.replog.cluster.kubernetes.KubernetesApi.Answer;
import io.replog.config.NodeSettings;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The pods, the Events and the published authorities of the cluster. Each call blocks for at most a
 * few seconds, and throws an {@link IOException} if the API server is absent or rejects it. Not
 * thread-safe.
 */
public final class ClusterObjects {
  /**
   * A pod of a Service.
   *
   * @param machine the name of its Kubernetes node
   * @param isReady whether the Service leads to the pod
   */
  public record Pod(String name, String address, String machine, boolean isReady) {
    /** Returns whether the URL has the address of this pod. */
    public boolean isHostOf(URI url) {
      return url.getHost().equals(address.contains(":") ? "[" + address + "]" : address);
    }
  }

  /**
   * The content of a Kubernetes Event.
   *
   * @param reason one word in upper camel case
   */
  public record Event(boolean isWarning, String reason, String message) {}

  /** The status 409: somebody else has written the object first, so a repetition can succeed. */
  public static final class ConflictException extends IOException {
    private static final long serialVersionUID = 1;

    ConflictException(String why) {
      super(why);
    }
  }

  private static final Logger LOG = LoggerFactory.getLogger(ClusterObjects.class);
  private static final String BACKFILL_OF = "backfill.replog.io/";

  private final KubernetesApi api;
  private final NodeSettings.Kubernetes settings;
  private boolean hasWarnedOfEndpoints;

  public ClusterObjects(NodeSettings.Kubernetes settings) {
    this.api = new KubernetesApi(settings, KubernetesApi.LIMIT);
    this.settings = settings;
  }

  /** Returns the pods that a Service selects. A Service without pods has Endpoints too. */
  public List<Pod> pods(String service) throws IOException {
    List<Pod> pods = new ArrayList<>();
    JsonArray objects = array(found(api.endpoints(service)), "items");
    if (objects.isEmpty() && !hasWarnedOfEndpoints) {
      hasWarnedOfEndpoints = true;
      LOG.warn(
          "a Service has no Endpoints object service={} why=the Service is missing, or the"
              + " cluster's Endpoints controller is off. Without these objects, the masters get no"
              + " role label and no deletion cost, and silent pods stay in the Services",
          service);
    }
    for (JsonElement endpoints : objects) {
      for (JsonElement subset : array(endpoints, "subsets")) {
        addPods(array(subset, "addresses"), true, pods);
        addPods(array(subset, "notReadyAddresses"), false, pods);
      }
    }
    return pods;
  }

  /**
   * Takes a pod out of its Services, as Kubernetes does about 50 s after the loss of its machine.
   * Nobody has to undo this: a kubelet that is alive restores the condition within 10 s.
   */
  public void markNotReady(String pod, Event why) throws IOException {
    var condition =
        Map.of(
            "type",
            "Ready",
            "status",
            "False",
            "reason",
            why.reason(),
            "message",
            why.message(),
            "lastTransitionTime",
            timestamp(Instant.now()));
    found(api.patchPodStatus(pod, Map.of("conditions", List.of(condition))));
  }

  /**
   * Shows in a label whether the master of this pod leads, and makes a scale-down delete the
   * standbys first. These all have the default cost, so Kubernetes prefers one that shares its
   * machine.
   */
  public void labelRole(String pod, boolean isActive) throws IOException {
    found(
        api.patchPodMetadata(
            pod,
            Map.of("replog.io/role", isActive ? "active" : "standby"),
            Map.of("controller.kubernetes.io/pod-deletion-cost", isActive ? "1000" : "0")));
  }

  /**
   * Keeps certificates as {@code ca.crt} in a ConfigMap, which Kubernetes deletes with the
   * StatefulSet.
   */
  public void publishAuthorities(String configMap, String pem) throws IOException {
    JsonObject data = new JsonObject();
    data.addProperty("ca.crt", pem);
    Answer present = api.configMap(configMap);
    if (!(present instanceof Answer.Missing)) {
      JsonObject object = found(present);
      if (!data.equals(object.get("data"))) {
        object.add("data", data);
        found(api.replaceConfigMap(object));
      }
      return;
    }
    JsonObject metadata = new JsonObject();
    metadata.addProperty("name", configMap);
    metadata.addProperty("namespace", settings.namespace());
    metadata.add("ownerReferences", statefulSet().asOwner());
    JsonObject object = new JsonObject();
    object.addProperty("apiVersion", "v1");
    object.addProperty("kind", "ConfigMap");
    object.add("metadata", metadata);
    object.add("data", data);
    found(api.createConfigMap(object));
  }

  /**
   * Notes in the cluster record whether this master runs a backfill, because the chart then refuses
   * to delete the secondaries' PVCs.
   *
   * <p>The active master also adds the annotations against pruning to a stored record that lacks
   * them.
   *
   * @param node this master's id. With several masters, that is the name of its pod
   * @param isGone accepts the ids of other masters whose notes may go
   */
  public void annotateRecord(
      String node, boolean leads, boolean isBackfilling, Predicate<String> isGone)
      throws IOException {
    Answer present = api.configMap(settings.record());
    if (present instanceof Answer.Missing) {
      return;
    } // a new record gets them
    JsonObject record = found(present);
    JsonObject metadata = record.getAsJsonObject("metadata");
    JsonObject before =
        metadata.get("annotations") instanceof JsonObject all ? all : new JsonObject();
    JsonObject annotations = before.deepCopy();
    metadata.add("annotations", annotations);
    if (leads) {
      KubernetesRecords.protectFromPruning(metadata);
      annotations
          .keySet()
          .removeIf(
              key ->
                  key.startsWith(BACKFILL_OF) && isGone.test(key.substring(BACKFILL_OF.length())));
    }
    if (isBackfilling) {
      annotations.addProperty(BACKFILL_OF + node, "running");
    } else {
      annotations.remove(BACKFILL_OF + node);
    }
    if (!annotations.equals(before)) {
      found(api.replaceConfigMap(record));
    }
  }

  /** Creates an Event of the StatefulSet, which outlives the pods of the masters. */
  public void report(Event event, Instant at) throws IOException {
    StatefulSet set = statefulSet();
    var object =
        Map.of(
            "apiVersion",
            "apps/v1",
            "kind",
            "StatefulSet",
            "namespace",
            settings.namespace(),
            "name",
            set.name(),
            "uid",
            set.uid());
    found(
        api.createEvent(
            Map.of(
                "metadata", Map.of("generateName", set.name() + "-"),
                "involvedObject", object,
                "source", Map.of("component", "replog"),
                "type", event.isWarning() ? "Warning" : "Normal",
                "reason", event.reason(),
                "message", event.message(),
                "firstTimestamp", timestamp(at),
                "lastTimestamp", timestamp(at))));
  }

  private StatefulSet statefulSet() throws IOException {
    return new StatefulSet(found(api.statefulSet(settings.statefulSet())));
  }

  private static void addPods(JsonArray addresses, boolean isReady, List<Pod> pods) {
    for (JsonElement element : addresses) {
      JsonObject address = element.getAsJsonObject();
      if (address.has("targetRef") && address.has("nodeName")) {
        pods.add(
            new Pod(
                address.getAsJsonObject("targetRef").get("name").getAsString(),
                address.get("ip").getAsString(),
                address.get("nodeName").getAsString(),
                isReady));
      }
    }
  }

  static JsonArray array(JsonElement parent, String name) {
    return parent.getAsJsonObject().get(name) instanceof JsonArray array ? array : new JsonArray();
  }

  private static String timestamp(Instant at) {
    return at.truncatedTo(ChronoUnit.SECONDS).toString();
  }

  static JsonObject found(Answer answer) throws IOException {
    return switch (answer) {
      case Answer.Found(var object) -> object;
      case Answer.Missing() -> throw new IOException("404 the object does not exist");
      case Answer.Refused(int status, String why) ->
          throw status == HttpURLConnection.HTTP_CONFLICT
              ? new ConflictException(why)
              : new IOException(why);
      case Answer.Unreachable(String why) -> throw new IOException(why);
    };
  }
}
