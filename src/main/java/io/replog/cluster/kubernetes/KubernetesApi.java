package io.replog.cluster.kubernetes;

import static java.util.Objects.requireNonNull;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import io.kubernetes.client.openapi.ApiClient;
import io.kubernetes.client.openapi.ApiException;
import io.kubernetes.client.openapi.Pair;
import io.kubernetes.client.util.ClientBuilder;
import io.kubernetes.client.util.Config;
import io.kubernetes.client.util.generic.KubernetesApiResponse;
import io.kubernetes.client.util.generic.dynamic.DynamicKubernetesApi;
import io.kubernetes.client.util.generic.dynamic.DynamicKubernetesObject;
import io.replog.config.NodeSettings;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import okhttp3.Call;
import okhttp3.ConnectionSpec;
import okhttp3.Response;
import okhttp3.TlsVersion;
import org.jspecify.annotations.Nullable;

/**
 * Calls the API server of Kubernetes. Works with raw JSON, because the typed models of the client
 * library reject fields that are newer than the library.
 *
 * <p>Each call has a timeout, so that a dead connection costs only seconds; the next call opens a
 * new one. Not thread-safe. Calls block for at most about the timeout.
 */
final class KubernetesApi {
  /**
   * Excludes TLS 1.2, in which the JDK's sockets accept a server without a key
   * (docs/internals/adr/0019).
   */
  static final List<ConnectionSpec> CONNECTIONS =
      List.of(
          new ConnectionSpec.Builder(ConnectionSpec.MODERN_TLS)
              .tlsVersions(TlsVersion.TLS_1_3)
              .build(),
          ConnectionSpec.CLEARTEXT);

  static final Duration LIMIT = Duration.ofSeconds(2);

  private static final String CORE = "/api/v1";
  private static final String APPS = "/apis/apps/v1";

  /** The result of a call. */
  sealed interface Answer {
    record Found(JsonObject object) implements Answer {}

    record Missing() implements Answer {}

    /** The server rejected the request with this HTTP status. */
    record Refused(int status, String why) implements Answer {}

    record Unreachable(String why) implements Answer {}
  }

  private final Duration limit;
  private final String namespace;
  private final @Nullable URI server;
  private @Nullable ApiClient client;

  /**
   * @param limit timeout of a call, {@link #LIMIT} in a node
   */
  KubernetesApi(NodeSettings.Kubernetes settings, Duration limit) {
    this(settings.namespace(), settings.api(), limit);
  }

  KubernetesApi(String namespace, @Nullable URI server, Duration limit) {
    this.limit = limit;
    this.namespace = namespace;
    this.server = server;
  }

  Answer statefulSet(String name) {
    return call("apps", "v1", "statefulsets", api -> api.get(namespace, name));
  }

  Answer configMap(String name) {
    return call("", "v1", "configmaps", api -> api.get(namespace, name));
  }

  /** Creates a ConfigMap. Returns status 409 if it already exists. */
  Answer createConfigMap(JsonObject object) {
    return call("", "v1", "configmaps", api -> api.create(new DynamicKubernetesObject(object)));
  }

  /** Replaces a ConfigMap. Returns status 409 if its resource version is outdated. */
  Answer replaceConfigMap(JsonObject object) {
    return call("", "v1", "configmaps", api -> api.update(new DynamicKubernetesObject(object)));
  }

  /** Lists the Endpoints with this name: the masters' Role allows "list", and not "get". */
  Answer endpoints(String service) {
    return send(
        "GET",
        CORE,
        "endpoints",
        List.of(new Pair("fieldSelector", "metadata.name=" + service)),
        null);
  }

  Answer createEvent(Map<String, ?> event) {
    return send("POST", CORE, "events", List.of(), event);
  }

  /** Applies a strategic merge patch. */
  Answer patchPodStatus(String pod, Map<String, ?> status) {
    return send("PATCH", CORE, "pods/" + pod + "/status", List.of(), Map.of("status", status));
  }

  /** Sets labels and annotations through the status, which the masters may patch anyway. */
  Answer patchPodMetadata(String pod, Map<String, String> labels, Map<String, String> annotations) {
    return send(
        "PATCH",
        CORE,
        "pods/" + pod + "/status",
        List.of(),
        Map.of("metadata", Map.of("labels", labels, "annotations", annotations)));
  }

  /** Reads a workload, such as {@code deployments/NAME}. */
  Answer workload(String path) {
    return send("GET", APPS, path, List.of(), null);
  }

  Answer setManagedFields(String workload, JsonArray managers) {
    return send(
        "PATCH", APPS, workload, List.of(), Map.of("metadata", Map.of("managedFields", managers)));
  }

  /** Calls the server directly, because the generic client cannot patch a subresource. */
  private Answer send(
      String method, String group, String path, List<Pair> query, @Nullable Map<String, ?> body) {
    String type =
        method.equals("PATCH") ? "application/strategic-merge-patch+json" : "application/json";
    return guarded(
        () -> {
          Call call =
              client()
                  .buildCall(
                      null,
                      group + "/namespaces/" + namespace + "/" + path,
                      method,
                      new ArrayList<>(query),
                      new ArrayList<>(),
                      body,
                      new HashMap<>(Map.of("Content-Type", type)),
                      new HashMap<>(),
                      new HashMap<>(),
                      new String[] {"BearerToken"},
                      null);
          try (Response response = call.execute()) {
            JsonObject object =
                JsonParser.parseString(requireNonNull(response.body()).string()).getAsJsonObject();
            return response.isSuccessful()
                ? new Answer.Found(object)
                : refused(response.code(), object.get("message"));
          }
        });
  }

  private Answer call(
      String group,
      String version,
      String plural,
      Function<DynamicKubernetesApi, KubernetesApiResponse<DynamicKubernetesObject>> call) {
    return guarded(
        () -> {
          var answer = call.apply(new DynamicKubernetesApi(group, version, plural, client()));
          var body = answer.getStatus();
          return answer.isSuccess()
              ? new Answer.Found(answer.getObject().getRaw())
              : refused(answer.getHttpStatusCode(), body == null ? null : body.getMessage());
        });
  }

  private static Answer refused(int status, @Nullable Object why) {
    return status == HttpURLConnection.HTTP_NOT_FOUND
        ? new Answer.Missing()
        : new Answer.Refused(status, status + " " + (why == null ? "without a reason" : why));
  }

  @FunctionalInterface
  private interface Request {
    Answer send() throws IOException, ApiException;
  }

  private static Answer guarded(Request request) {
    try {
      return request.send();
    } catch (IOException | ApiException e) {
      return new Answer.Unreachable(String.valueOf(e.getMessage()));
    } catch (IllegalStateException | IllegalArgumentException | JsonParseException e) {
      // the client library throws these if there was no connection or no JSON
      return new Answer.Unreachable(rootMessage(e));
    } catch (NoClassDefFoundError e) {
      // the client library loads some libraries for authentication on demand; pom.xml excludes some
      // of them
      return new Answer.Unreachable(
          "this kubeconfig needs a library that replog does not include: " + e.getMessage());
    }
  }

  private ApiClient client() throws IOException {
    ApiClient created = client;
    if (created == null) {
      created =
          server == null ? configuredClient() : new ApiClient().setBasePath(server.toString());
      created.setHttpClient(
          created
              .getHttpClient()
              .newBuilder()
              .connectionSpecs(CONNECTIONS)
              .connectTimeout(limit)
              .readTimeout(limit)
              .writeTimeout(limit)
              .callTimeout(limit.plusMillis(500))
              .build());
      client = created;
    }
    return created;
  }

  /** Creates a client from the kubeconfig or the service account. */
  private static ApiClient configuredClient() throws IOException {
    ClientBuilder builder = ClientBuilder.standard();
    if (builder.getBasePath().equals(Config.DEFAULT_FALLBACK_HOST)) {
      throw new IOException("found neither a mounted service account nor a kubeconfig");
    }
    return builder.build();
  }

  private static String rootMessage(Throwable e) {
    Throwable root = e;
    while (root.getCause() != null) {
      root = root.getCause();
    }
    return root.getMessage() == null ? root.getClass().getSimpleName() : root.getMessage();
  }
}
