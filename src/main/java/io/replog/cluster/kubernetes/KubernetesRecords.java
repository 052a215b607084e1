package io.replog.cluster.kubernetes;

import com.google.gson.JsonObject;
import io.replog.cluster.ClusterRecord;
import io.replog.cluster.ClusterRecords;
import io.replog.config.NodeSettings;
import java.net.HttpURLConnection;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Stores the cluster record in a ConfigMap. Kubernetes creates it atomically, and updates it
 * atomically if the resource version matches.
 *
 * <p>The ConfigMap must live as long as the data. If the disks are deleted with the StatefulSet,
 * the StatefulSet owns the ConfigMap. Otherwise both the disks and the ConfigMap remain when the
 * release is uninstalled.
 */
final class KubernetesRecords implements ClusterRecords {
  private final KubernetesApi api;
  private final NodeSettings.Kubernetes settings;
  private final Executor calls;

  /**
   * @param calls the single thread for all calls to the API server
   */
  KubernetesRecords(KubernetesApi api, NodeSettings.Kubernetes settings, Executor calls) {
    this.api = api;
    this.settings = settings;
    this.calls = calls;
  }

  @Override
  public String name() {
    return "ConfigMap " + settings.namespace() + "/" + settings.record();
  }

  @Override
  public boolean allowsSeveralFounders() {
    return true;
  }

  @Override
  public void read(Consumer<Answer> onResult) {
    run(onResult, this::read);
  }

  @Override
  public void write(ClusterRecord next, Consumer<Answer> onResult) {
    run(onResult, () -> next.version() == null ? create(next) : replace(next, next.version()));
  }

  private void run(Consumer<Answer> onResult, Supplier<Answer> call) {
    try {
      calls.execute(
          () -> {
            Answer found;
            try {
              found = call.get();
            } catch (RuntimeException e) {
              found = new Answer.Unavailable("unexpected response: " + e);
            }
            onResult.accept(found);
          });
    } catch (RejectedExecutionException stopping) {
      onResult.accept(new Answer.Unavailable("this node is stopping"));
    }
  }

  private Answer read() {
    return answer(api.configMap(settings.record()));
  }

  private Answer answer(KubernetesApi.Answer response) {
    return switch (response) {
      case KubernetesApi.Answer.Found(JsonObject object) -> parsed(object);
      case KubernetesApi.Answer.Missing() -> new Answer.None();
      case KubernetesApi.Answer.Refused(int status, String why) ->
          status == HttpURLConnection.HTTP_CONFLICT
              ? new Answer.Changed()
              : new Answer.Unavailable(why);
      case KubernetesApi.Answer.Unreachable(String why) ->
          new Answer.Unavailable("the Kubernetes API does not respond: " + why);
    };
  }

  private Answer create(ClusterRecord next) {
    JsonObject metadata = new JsonObject();
    metadata.addProperty("name", settings.record());
    metadata.addProperty("namespace", settings.namespace());
    protectFromPruning(metadata);
    StatefulSet secondaries = secondaries();
    if (secondaries != null) {
      metadata.add("labels", secondaries.labels());
      if (secondaries.takesDataWithIt()) {
        metadata.add("ownerReferences", secondaries.asOwner());
      }
    }
    JsonObject configMap = new JsonObject();
    configMap.addProperty("apiVersion", "v1");
    configMap.addProperty("kind", "ConfigMap");
    configMap.add("metadata", metadata);
    configMap.add("data", data(next, secondaries));
    Answer answer = answer(api.createConfigMap(configMap));
    return answer instanceof Answer.Changed ? fill(next) : answer;
  }

  /**
   * The ConfigMap already exists. If it is empty, someone has created it in advance, and this
   * method fills it.
   */
  private Answer fill(ClusterRecord next) {
    if (api.configMap(settings.record()) instanceof KubernetesApi.Answer.Found(JsonObject object)
        && parsed(object) instanceof Answer.None) {
      return put(object, next);
    }
    return new Answer.Changed();
  }

  private Answer replace(ClusterRecord next, String version) {
    KubernetesApi.Answer response = api.configMap(settings.record());
    if (response instanceof KubernetesApi.Answer.Found(JsonObject object)) {
      return version(object).equals(version) ? put(object, next) : new Answer.Changed();
    }
    Answer answer = answer(response);
    return answer instanceof Answer.None ? new Answer.Changed() : answer;
  }

  private Answer put(JsonObject object, ClusterRecord next) {
    JsonObject changed = object.deepCopy();
    protectFromPruning(changed.getAsJsonObject("metadata"));
    changed.add("data", data(next, secondaries()));
    return answer(api.replaceConfigMap(changed));
  }

  /** The record has the release's labels, so Argo CD would otherwise prune it. */
  static void protectFromPruning(JsonObject metadata) {
    JsonObject annotations =
        metadata.get("annotations") instanceof JsonObject present ? present : new JsonObject();
    annotations.addProperty("argocd.argoproj.io/compare-options", "IgnoreExtraneous");
    annotations.addProperty("argocd.argoproj.io/sync-options", "Prune=false");
    metadata.add("annotations", annotations);
  }

  /** Returns the StatefulSet, null if it cannot be read. */
  private @Nullable StatefulSet secondaries() {
    return api.statefulSet(settings.statefulSet())
            instanceof KubernetesApi.Answer.Found(JsonObject object)
        ? new StatefulSet(object)
        : null;
  }

  private static JsonObject data(ClusterRecord record, @Nullable StatefulSet secondaries) {
    JsonObject data = new JsonObject();
    data.addProperty("clusterId", record.clusterId().toString());
    data.addProperty("founder", record.founder().toString());
    data.addProperty("node", record.node());
    data.addProperty("epoch", Long.toString(record.epoch()));
    data.addProperty("state", record.formed() ? "formed" : "forming");
    if (record.seats() != null) {
      data.addProperty("seats", String.join(",", record.seats()));
    }
    if (secondaries != null) {
      data.addProperty("installation", secondaries.uid());
    }
    return data;
  }

  private static String version(JsonObject object) {
    return object.getAsJsonObject("metadata").get("resourceVersion").getAsString();
  }

  private Answer parsed(JsonObject object) {
    JsonObject data = object.getAsJsonObject("data");
    if (data == null || data.isEmpty()) {
      return new Answer.None();
    }
    try {
      return new Answer.Is(
          new ClusterRecord(
              UUID.fromString(text(data, "clusterId")),
              UUID.fromString(text(data, "founder")),
              text(data, "node"),
              Long.parseLong(text(data, "epoch")),
              switch (text(data, "state")) {
                case "formed" -> true;
                case "forming" -> false;
                default ->
                    throw new IllegalArgumentException("unknown state " + text(data, "state"));
              },
              version(object),
              leftOver(data),
              seats(data)));
    } catch (IllegalArgumentException e) {
      return new Answer.Unavailable(name() + " is not a cluster record: " + e.getMessage());
    }
  }

  private static @Nullable List<String> seats(JsonObject data) {
    if (!data.has("seats")) {
      return null;
    }
    String seats = text(data, "seats");
    return seats.isEmpty() ? List.of() : List.of(seats.split(",", -1));
  }

  /** Returns whether the record belongs to a StatefulSet that was replaced by another one. */
  private boolean leftOver(JsonObject data) {
    StatefulSet secondaries = secondaries();
    return secondaries != null
        && data.has("installation")
        && !data.get("installation").getAsString().equals(secondaries.uid());
  }

  private static String text(JsonObject data, String name) {
    if (!data.has(name)) {
      throw new IllegalArgumentException(name + " is missing");
    }
    return data.get(name).getAsString();
  }
}
