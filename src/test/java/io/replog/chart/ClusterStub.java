package io.replog.chart;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.Gson;
import com.marcnuri.helm.UpgradeCommand;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.yaml.snakeyaml.Yaml;

/**
 * A Kubernetes API server with one Helm release of the chart, of which at first only the
 * StatefulSet exists. Shows what an upgrade changes in the workloads. It stores no change.
 */
final class ClusterStub implements AutoCloseable {
  /** Kinds of the chart by API version. */
  private static final Map<String, List<String>> KINDS =
      Map.of(
          "v1",
              List.of(
                  "Service",
                  "ServiceAccount",
                  "Secret",
                  "PersistentVolumeClaim",
                  "Pod",
                  "ConfigMap"),
          "apps/v1", List.of("Deployment", "StatefulSet"),
          "policy/v1", List.of("PodDisruptionBudget"),
          "networking.k8s.io/v1", List.of("NetworkPolicy"),
          "autoscaling/v2", List.of("HorizontalPodAutoscaler"),
          "rbac.authorization.k8s.io/v1", List.of("Role", "RoleBinding"));

  private static final String NAMESPACE = "/namespaces/" + Chart.NAMESPACE;
  private static final String STATEFUL_SET =
      "/apis/apps/v1" + NAMESPACE + "/statefulsets/replog-secondary";
  private static final String DEPLOYMENT =
      "/apis/apps/v1" + NAMESPACE + "/deployments/replog-master";
  private static final Map<String, ?> NOT_FOUND =
      Map.of("kind", "Status", "code", 404, "reason", "NotFound");

  private final HttpServer server;
  private final String manifest;

  /** The pod that the last upgrade has run, or null. It succeeds at once. */
  volatile Manifest hookPod;

  /** Whether any request has concerned claims. */
  volatile boolean wasAskedForClaims;

  private final List<Map<String, Object>> claims = new ArrayList<>();

  /** Responses by path. */
  private final Map<String, Map<String, ?>> responses = new ConcurrentHashMap<>();

  /** The last patch by path. */
  private final Map<String, Map<String, Object>> patches = new ConcurrentHashMap<>();

  /**
   * @param set values of the installed release, as {@code --set} takes them
   */
  ClusterStub(Map<String, ?> set) throws IOException {
    responses.put("/version", Map.of("major", "1", "minor", "34", "gitVersion", "v1.34.0"));
    responses.put("/api", Map.of("kind", "APIVersions", "versions", List.of("v1")));
    List<Map<String, ?>> groups = new ArrayList<>();
    KINDS.forEach(
        (version, kinds) -> {
          if (version.contains("/")) {
            groups.add(group(version));
          }
          responses.put(
              (version.contains("/") ? "/apis/" : "/api/") + version,
              Map.of(
                  "kind",
                  "APIResourceList",
                  "groupVersion",
                  version,
                  "resources",
                  kinds.stream().map(ClusterStub::resource).toList()));
        });
    responses.put("/apis", Map.of("kind", "APIGroupList", "groups", groups));

    manifest = Chart.text(set);
    responses.put("/api/v1" + NAMESPACE + "/secrets", release(manifest));
    responses.put(
        STATEFUL_SET,
        Chart.one(Chart.parsed(manifest), "StatefulSet", "replog-secondary").fields());

    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 50);
    server.createContext("/", this::respond);
    server.start();
  }

  /** Adds a Secret that Helm does not manage, as a hook leaves it. Call before {@link #upgrade}. */
  void addSecret(String name) {
    responses.put(
        "/api/v1" + NAMESPACE + "/secrets/" + name,
        Map.of("kind", "Secret", "apiVersion", "v1", "metadata", Map.of("name", name)));
  }

  /** Names the chart that has made the StatefulSet, such as {@code replog-0.12.0}. */
  @SuppressWarnings("unchecked") // the constructor has stored a manifest's fields
  void labelChart(String chart) {
    Manifest set = new Manifest((Map<String, Object>) responses.get(STATEFUL_SET));
    set.part("metadata.labels").fields().put("helm.sh/chart", chart);
  }

  void addClaim(String name) {
    addClaim(name, "volumeName: disk, resources: {requests: {storage: 1Gi}}");
  }

  /**
   * Adds a claim of the release.
   *
   * @param spec the members that its creator has written, as YAML
   */
  void addClaim(String name, String spec) {
    addClaim(name, spec, "app.kubernetes.io/name: replog, app.kubernetes.io/component: secondary");
  }

  /** Adds a claim with the release's name and these further labels. */
  void addClaim(String name, String spec, String labels) {
    String claim =
        """
        kind: PersistentVolumeClaim
        apiVersion: v1
        metadata:
          name: %s
          labels: {app.kubernetes.io/instance: replog, %s}
          managedFields: [{fieldsV1: {'f:spec': {%s}}}]
        spec: {%s}
        """
            .formatted(
                name,
                labels,
                spec.contains("storageClassName") ? "'f:storageClassName': {}" : "",
                spec);
    claims.add(new Yaml().load(claim));
    responses.put("/api/v1" + NAMESPACE + "/persistentvolumeclaims/" + name, claims.getLast());
    responses.put(
        "/api/v1" + NAMESPACE + "/persistentvolumeclaims",
        Map.of(
            "kind", "PersistentVolumeClaimList", "apiVersion", "v1", "items", List.copyOf(claims)));
  }

  /**
   * Adds the ready pod of a master, and the cluster record.
   *
   * @param set the values from which the pod is made
   * @param seats null for a record that notes none
   * @return the pod, which a test may change
   */
  Manifest runMaster(Map<String, ?> set, String seats) {
    Manifest pod =
        Chart.one(Chart.objects(set), "Deployment", "replog-master").part("spec.template");
    pod.part("metadata").fields().put("name", "replog-master-1");
    pod.fields()
        .put("status", Map.of("conditions", List.of(Map.of("type", "Ready", "status", "True"))));
    responses.put(
        "/api/v1" + NAMESPACE + "/pods",
        Map.of("kind", "PodList", "apiVersion", "v1", "items", List.of(pod.fields())));
    Map<String, ?> data = seats == null ? Map.of("state", "formed") : Map.of("seats", seats);
    responses.put(
        "/api/v1" + NAMESPACE + "/configmaps/replog-cluster",
        Map.of("kind", "ConfigMap", "apiVersion", "v1", "data", data));
    return pod;
  }

  /** Adds a cluster record with this annotation of a master that still fetches kept files. */
  void runBackfill(String annotation) {
    Map<String, ?> metadata = Map.of("annotations", Map.of(annotation, "running"));
    Map<String, ?> data = Map.of("seats", "secondary-0");
    responses.put(
        "/api/v1" + NAMESPACE + "/configmaps/replog-cluster",
        Map.of("kind", "ConfigMap", "apiVersion", "v1", "metadata", metadata, "data", data));
  }

  /**
   * Does what {@code kubectl scale} does.
   *
   * @param operation how Helm has written the StatefulSet: Helm 3 by Update, Helm 4 by Apply
   */
  void scale(int replicas, String operation) {
    scale(STATEFUL_SET, replicas, operation);
  }

  /** Adds the masters' Deployment, and scales it like {@link #scale}. */
  void scaleMasters(int replicas, String operation) {
    responses.put(
        DEPLOYMENT, Chart.one(Chart.parsed(manifest), "Deployment", "replog-master").fields());
    scale(DEPLOYMENT, replicas, operation);
  }

  /**
   * Returns the number of masters that the last upgrade would leave; null if it deletes the field.
   */
  Object masters() {
    var spec =
        new HashMap<>(new Manifest(new HashMap<>(responses.get(DEPLOYMENT))).part("spec").fields());
    spec.putAll(new Manifest(patches.getOrDefault(DEPLOYMENT, Map.of())).part("spec").fields());
    return spec.get("replicas");
  }

  private void scale(String workload, int replicas, String operation) {
    Manifest set = new Manifest(new HashMap<>(responses.get(workload)));
    String managers =
        """
        - {manager: helm, operation: %s}
        - {manager: kubectl, fieldsV1: {'f:spec': {'f:replicas': {}}}}
        """
            .formatted(operation);
    set.part("spec").fields().put("replicas", replicas);
    set.part("metadata").fields().put("managedFields", new Yaml().load(managers));
  }

  private static Map<String, ?> group(String version) {
    Map<String, ?> only = Map.of("groupVersion", version, "version", version.split("/", 2)[1]);
    return Map.of(
        "name", version.split("/", 2)[0], "versions", List.of(only), "preferredVersion", only);
  }

  private static Map<String, ?> resource(String kind) {
    String plural = kind.toLowerCase(Locale.ROOT).replaceFirst("y$", "ie") + "s";
    return Map.of("name", plural, "kind", kind, "namespaced", true, "verbs", List.of("get"));
  }

  /** The list of Secrets in which Helm stores its releases. */
  private static Map<String, ?> release(String manifest) {
    String release =
        new Gson()
            .toJson(
                Map.of(
                    "name",
                    "replog",
                    "namespace",
                    Chart.NAMESPACE,
                    "version",
                    1,
                    "info",
                    Map.of("status", "deployed"),
                    "chart",
                    Map.of("metadata", Map.of("name", "replog", "version", "0.1.0")),
                    "manifest",
                    manifest));
    Map<String, ?> secret =
        Map.of(
            "metadata",
            Map.of("name", "sh.helm.release.v1.replog.v1", "labels", Map.of("owner", "helm")),
            "data",
            Map.of("release", base64(base64(release))));
    return Map.of("kind", "SecretList", "apiVersion", "v1", "items", List.of(secret));
  }

  private static String base64(String text) {
    return Base64.getEncoder().encodeToString(text.getBytes(UTF_8));
  }

  /**
   * Upgrades the release to these values, which replace the installed ones.
   *
   * @return the fields that Helm changes in the StatefulSet; null deletes a field
   */
  Manifest upgrade(Map<String, ?> set) {
    patches.clear();
    hookPod = null;
    UpgradeCommand upgrade =
        Chart.helm()
            .upgrade()
            .withName("replog")
            .withNamespace(Chart.NAMESPACE)
            .withKubeConfigContents(
                """
                {apiVersion: v1, kind: Config, current-context: stub, users: [],
                 contexts: [{name: stub, context: {cluster: stub, namespace: %s}}],
                 clusters: [{name: stub, cluster: {server: 'http://127.0.0.1:%d'}}]}
                """
                    .formatted(Chart.NAMESPACE, server.getAddress().getPort()))
            .disableOpenApiValidation()
            .resetValues();
    set.forEach(upgrade::set);
    upgrade.call();
    return new Manifest(patches.getOrDefault(STATEFUL_SET, Map.of()));
  }

  /** Returns the stored object, or the one that the request creates. Records patches. */
  private void respond(HttpExchange exchange) throws IOException {
    String path = exchange.getRequestURI().getPath();
    String method = exchange.getRequestMethod();
    byte[] body = exchange.getRequestBody().readAllBytes();
    if (method.equals("POST") && path.endsWith("/pods")) {
      Map<String, Object> pod = new Yaml().load(new String(body, UTF_8));
      pod.put("status", Map.of("phase", "Succeeded"));
      responses.put(path, Map.of("kind", "PodList", "apiVersion", "v1", "items", List.of(pod)));
      hookPod = new Manifest(pod);
    }
    if (path.contains("/persistentvolumeclaims")) {
      wasAskedForClaims = true;
    }
    boolean found = true;
    // Helm validates hooks against the API's schemas; an empty body means that there are none
    if ((method.equals("GET") && !path.equals("/openapi/v2")) || method.equals("PATCH")) {
      if (method.equals("PATCH")) {
        patches.put(path, new Yaml().load(new String(body, UTF_8)));
      }
      found = responses.containsKey(path);
      body = new Gson().toJson(found ? responses.get(path) : NOT_FOUND).getBytes(UTF_8);
    }
    if (method.equals("DELETE")) {
      body = "{\"kind\":\"Status\",\"apiVersion\":\"v1\",\"status\":\"Success\"}".getBytes(UTF_8);
    }
    if (body.length > 0 && body[0] != '{') { // Helm sends its own Secrets as protocol buffers
      body = "{\"kind\":\"Secret\",\"apiVersion\":\"v1\"}".getBytes(UTF_8);
    }
    exchange.getResponseHeaders().add("Content-Type", "application/json");
    exchange.sendResponseHeaders(found ? 200 : 404, body.length);
    try (OutputStream out = exchange.getResponseBody()) {
      out.write(body);
    }
  }

  @Override
  public void close() {
    server.stop(0);
  }
}
