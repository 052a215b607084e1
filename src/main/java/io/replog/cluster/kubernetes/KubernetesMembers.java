package io.replog.cluster.kubernetes;

import static io.replog.cluster.kubernetes.ClusterObjects.array;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import io.micronaut.discovery.DiscoveryClient;
import io.micronaut.discovery.ServiceInstance;
import io.replog.cluster.MemberListener;
import io.replog.cluster.MemberSource;
import io.replog.cluster.Workload;
import io.replog.cluster.kubernetes.KubernetesApi.Answer;
import io.replog.config.NodeSettings;
import java.io.IOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import reactor.core.publisher.Flux;

/**
 * Finds the secondaries of a StatefulSet. The desired members come from the API server, which this
 * class asks every 2 seconds. The current addresses come from the framework's discovery client.
 * That client watches the endpoints of the Service and keeps the last known ones while the API
 * server is unavailable, so reading them is cheap. While its informer fails, this class reports
 * that, and lists the Service's raw Endpoints together with the StatefulSet.
 */
final class KubernetesMembers implements MemberSource, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(KubernetesMembers.class);

  /** Id of the Service in the configuration of the discovery client. */
  static final String SERVICE_ID = "secondaries";

  /** Name of the nodes' port in the Service. */
  static final String PORT_NAME = "http";

  private static final String INFORMER_FAILS =
      "the watch of the namespace's Endpoints fails, and the master's log has the cause. The"
          + " master lists its Service's addresses every 2 s instead";

  private static final Duration REFRESH_INTERVAL = Duration.ofSeconds(2);
  private static final Duration LOCATE_INTERVAL = Duration.ofMillis(250);
  private static final Duration LOCATE_TIMEOUT = Duration.ofSeconds(5);

  private final KubernetesApi api;
  private final NodeSettings.Kubernetes settings;
  private final ScheduledExecutorService calls;
  private final ScheduledExecutorService discovery =
      Executors.newSingleThreadScheduledExecutor(
          Thread.ofPlatform().name("kubernetes-discovery").daemon(true).factory());
  private final AtomicBoolean refreshPending = new AtomicBoolean();
  private @Nullable MemberListener listener;
  private @Nullable Supplier<DiscoveryClient> client;
  private @Nullable InformerHealth informer;
  private @Nullable Workload reported;
  private boolean locating;
  private Set<String> located = Set.of();
  private String lastFailure = "";

  /**
   * @param calls the single thread for all calls to the API server
   */
  KubernetesMembers(
      KubernetesApi api, NodeSettings.Kubernetes settings, ScheduledExecutorService calls) {
    this.api = api;
    this.settings = settings;
    this.calls = calls;
  }

  /**
   * Starts to look for members periodically.
   *
   * @param found receives the results
   * @param addresses returns the framework's discovery client. It blocks until the API server
   *     responds, so it is called on a separate thread and only after a successful call to the API
   *     server.
   * @param health tells whether that client's addresses are current
   * @param delay time until the first look
   */
  void start(
      MemberListener found,
      Supplier<DiscoveryClient> addresses,
      InformerHealth health,
      Duration delay) {
    calls.execute(
        () -> {
          listener = found;
          client = addresses;
          informer = health;
        });
    var _ =
        calls.scheduleWithFixedDelay(
            this::refreshNow, delay.toMillis(), REFRESH_INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
  }

  @Override
  public String name() {
    return "kubernetes";
  }

  @Override
  public void refresh() {
    if (!calls.isShutdown() && refreshPending.compareAndSet(false, true)) {
      calls.execute(this::refreshNow);
    }
  }

  private void refreshNow() {
    refreshPending.set(false);
    MemberListener target = listener;
    Supplier<DiscoveryClient> addresses = client;
    InformerHealth health = informer;
    if (target == null || addresses == null || health == null) {
      return;
    }
    try {
      readStatefulSet(target, health);
      if (lastFailure.isEmpty() && !locating) {
        locating = true;
        var _ =
            discovery.scheduleWithFixedDelay(
                () -> locate(target, addresses, health),
                0,
                LOCATE_INTERVAL.toMillis(),
                TimeUnit.MILLISECONDS);
      }
    } catch (RuntimeException e) {
      failed(target, "unexpected response: " + e);
    }
  }

  private void readStatefulSet(MemberListener target, InformerHealth health) {
    String name = settings.namespace() + "/" + settings.statefulSet();
    switch (api.statefulSet(settings.statefulSet())) {
      case Answer.Found(var object) -> {
        Workload workload =
            new StatefulSet(object)
                .workload(settings.scheme(), settings.namespace(), settings.service());
        boolean isFailing = health.isFailing();
        // Each report clears the listener's failure, so an unchanged one would make it flap.
        if (!isFailing || !workload.equals(reported)) {
          reported = workload;
          target.desired(workload);
        }
        if (isFailing) {
          listAddresses(target);
        } else if (!lastFailure.isEmpty()) {
          LOG.info("the Kubernetes API responds again");
          lastFailure = "";
        }
      }
      case Answer.Missing() -> failed(target, "there is no StatefulSet " + name);
      case Answer.Refused(int status, String why) -> failed(target, why);
      case Answer.Unreachable(String why) ->
          failed(target, "the Kubernetes API does not respond: " + why);
    }
  }

  /** Reports the addresses of the raw Endpoints in place of the informer's, and its failure. */
  private void listAddresses(MemberListener target) {
    try {
      report(target, urls(ClusterObjects.found(api.endpoints(settings.service()))));
      failed(target, INFORMER_FAILS);
    } catch (IOException e) {
      failed(target, String.valueOf(e.getMessage()));
    }
  }

  private Set<String> urls(JsonObject endpointsList) {
    Set<String> urls = new HashSet<>();
    for (JsonElement endpoints : array(endpointsList, "items")) {
      for (JsonElement subset : array(endpoints, "subsets")) {
        for (JsonElement port : array(subset, "ports")) {
          if (new JsonPrimitive(PORT_NAME).equals(port.getAsJsonObject().get("name"))) {
            int number = port.getAsJsonObject().get("port").getAsInt();
            for (JsonElement address : array(subset, "addresses")) {
              urls.add(url(address.getAsJsonObject().get("ip").getAsString() + ":" + number));
            }
          }
        }
      }
    }
    return Set.copyOf(urls);
  }

  private void failed(MemberListener target, String why) {
    if (!why.equals(lastFailure)) {
      lastFailure = why;
      LOG.warn("cannot refresh the members, keeping the known ones why={}", why);
    }
    target.unavailable(why);
  }

  private void locate(
      MemberListener target, Supplier<DiscoveryClient> addresses, InformerHealth health) {
    try {
      List<ServiceInstance> instances =
          Flux.from(addresses.get().getInstances(SERVICE_ID)).blockFirst(LOCATE_TIMEOUT);
      Set<String> now =
          instances == null
              ? Set.of()
              : instances.stream()
                  .map(instance -> url(instance.getURI().getRawAuthority()))
                  .collect(Collectors.toUnmodifiableSet());
      if (!health.isFailing()) {
        report(target, now);
      }
    } catch (RuntimeException e) {
      LOG.warn("cannot refresh the addresses, keeping the known ones", e);
    }
  }

  /** Passes changed addresses on. Both the discovery thread and the API's thread call this. */
  private synchronized void report(MemberListener target, Set<String> now) {
    if (!now.equals(located)) {
      located = now;
      LOG.info("secondaries located urls={}", now);
      target.located(now);
    }
  }

  /**
   * Returns the URL for {@code IP:PORT}, whose IPv6 address lacks its brackets. The framework's own
   * URL is of no use: it derives http from the name of the port, even if the port uses TLS.
   */
  private String url(String authority) {
    return settings.scheme()
        + "://"
        + authority.replaceFirst("^([0-9a-fA-F.]*:[0-9a-fA-F:.]*):(\\d+)$", "[$1]:$2");
  }

  @Override
  public void close() {
    discovery.shutdownNow();
  }
}
