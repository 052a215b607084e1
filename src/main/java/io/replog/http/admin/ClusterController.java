package io.replog.http.admin;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.micronaut.http.HttpRequest;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.MediaType;
import io.micronaut.http.annotation.Controller;
import io.micronaut.http.annotation.Get;
import io.micronaut.http.annotation.Produces;
import io.micronaut.json.JsonMapper;
import io.micronaut.serde.annotation.SerdeImport;
import io.replog.core.Condition;
import io.replog.http.access.RequestAuthenticator;
import io.replog.http.follow.TailStreams;
import io.replog.http.problem.Problem;
import io.replog.http.problem.ProblemException;
import io.replog.http.request.QueryParameters;
import io.replog.http.response.AsyncResponse;
import io.replog.http.response.ClientConnection;
import io.replog.http.response.Permits;
import io.replog.http.route.Permission;
import io.replog.http.settings.HttpSettings;
import io.replog.node.api.ClusterView;
import io.replog.node.api.LossForecast;
import io.replog.node.api.MasterApi.VerifyReport;
import io.replog.node.api.Node;
import io.replog.replication.http.ReplicationEndpoint;
import io.replog.trust.Caller;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Stream;

/** Serves the status of the cluster as this node knows it. */
@Controller("/cluster")
@SerdeImport(ClusterView.Active.class)
@SerdeImport(ClusterView.Dropped.class)
@SerdeImport(ClusterView.Link.class)
@SerdeImport(ClusterView.Master.class)
@SerdeImport(ClusterView.Quorum.class)
@SerdeImport(ClusterView.Deduplication.class)
@SerdeImport(ClusterView.Discovery.class)
@SerdeImport(value = Condition.class, mixin = ClusterController.AllMembers.class)
@SerdeImport(value = VerifyReport.class, mixin = ClusterController.AllMembers.class)
@SerdeImport(value = VerifyReport.NodeReport.class, mixin = ClusterController.AllMembers.class)
final class ClusterController {
  /** Makes the JSON contain fields that are null too. */
  @JsonInclude(JsonInclude.Include.ALWAYS)
  interface AllMembers {}

  /** The node keeps such a request until the comparison ends, even if the client has left. */
  private static final int MAX_WAITING_COMPARISONS = 256;

  private final Permits comparisons = new Permits(MAX_WAITING_COMPARISONS);
  private final Node node;
  private final JsonMapper mapper;
  private final TailStreams tails;
  private final RequestAuthenticator authenticator;
  private final BiFunction<ClusterView, List<String>, ClusterDocument> documents;

  ClusterController(
      Node node,
      JsonMapper mapper,
      TailStreams tails,
      HttpSettings settings,
      CertificateExpiry expiry,
      LimitMetrics limits,
      ReplicationEndpoint replication,
      RequestAuthenticator authenticator) {
    this.authenticator = authenticator;
    this.documents =
        (view, missingRoles) ->
            ClusterDocument.of(
                view,
                settings.appends(),
                node,
                expiry,
                limits,
                replication.oldPeers(),
                settings.faultsEnabled(),
                missingRoles);
    this.node = node;
    this.mapper = mapper;
    this.tails = tails;
  }

  @Get
  CompletableFuture<HttpResponse<?>> cluster(HttpRequest<?> request) {
    QueryParameters.of(request, List.of());
    AsyncResponse pending = new AsyncResponse(ClientConnection.of(request));
    var document = documentFor(request);
    node.cluster(view -> pending.answer(() -> HttpResponse.ok(document.apply(view))));
    return pending.response();
  }

  private Function<ClusterView, ClusterDocument> documentFor(HttpRequest<?> request) {
    Caller caller = ClientConnection.of(request).caller();
    List<String> missingRoles =
        Stream.of(Permission.APPEND, Permission.OPERATE)
            .filter(permission -> !authenticator.allows(caller, permission))
            .map(Permission::text)
            .toList();
    return view -> documents.apply(view, missingRoles);
  }

  /**
   * Streams the cluster's status as events: the current status at once, then one event after each
   * change.
   */
  @Get("/events")
  @Produces(MediaType.TEXT_EVENT_STREAM)
  HttpResponse<?> events(HttpRequest<?> request) {
    QueryParameters.of(request, List.of());
    return tails.events(
        new ClusterEvents(node, documentFor(request), mapper), ClientConnection.of(request));
  }

  /** Compares the logs of all nodes with the master's log. */
  @Get("/verify")
  CompletableFuture<HttpResponse<?>> verify(HttpRequest<?> request) {
    QueryParameters.of(request, List.of());
    if (!comparisons.tryAcquire()) {
      throw new ProblemException(
          comparisons.exceeded("requests that wait for a comparison of the logs"));
    }
    AsyncResponse pending = new AsyncResponse(ClientConnection.of(request));
    node.verify(
        report -> {
          comparisons.release();
          pending.answer(() -> report == null ? notMaster() : HttpResponse.ok(report));
        });
    return pending.response();
  }

  /** Forecasts what would be lost if some nodes failed now and never came back. */
  @Get("/at-risk")
  CompletableFuture<HttpResponse<?>> atRisk(HttpRequest<?> request) {
    String without = QueryParameters.of(request, List.of("without")).text("without");
    if (without == null || without.isBlank()) {
      throw ProblemException.invalid(
          "parameter \"without\" must list one or more nodes, separated by commas");
    }
    Set<String> lost = Set.copyOf(Arrays.asList(without.split(",", -1)));
    AsyncResponse pending = new AsyncResponse(ClientConnection.of(request));
    node.cluster(view -> pending.answer(() -> atRisk(view, lost)));
    return pending.response();
  }

  private HttpResponse<?> atRisk(ClusterView view, Set<String> lost) {
    LossForecast forecast = view.lossForecast();
    if (forecast == null) {
      return notMaster();
    }
    Set<String> known = new TreeSet<>(forecast.consideredNodes());
    view.masters().forEach(master -> known.add(master.node()));
    List<String> unknown = lost.stream().filter(id -> !known.contains(id)).toList();
    return unknown.isEmpty()
        ? HttpResponse.ok(
            ClusterDocument.AtRisk.of(
                forecast.ifLost(lost, node.stalls()),
                forecast.kept(),
                ClusterDocument.ArchiveState.of(node)))
        : Problem.invalid(
                "parameter \"without\" names unknown nodes: %s; the nodes are %s"
                    .formatted(String.join(", ", unknown), String.join(", ", known)))
            .response();
  }

  private HttpResponse<?> notMaster() {
    var active = node.cluster().active();
    return Problem.notMaster(active == null ? null : active.url()).response();
  }
}
