package io.replog.http.admin;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.micronaut.http.HttpRequest;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.MediaType;
import io.micronaut.http.ServerHttpRequest;
import io.micronaut.http.annotation.Consumes;
import io.micronaut.http.annotation.Controller;
import io.micronaut.http.annotation.Get;
import io.micronaut.http.annotation.Post;
import io.micronaut.http.annotation.Produces;
import io.micronaut.serde.annotation.Serdeable;
import io.replog.archive.Archive;
import io.replog.core.NodeRole;
import io.replog.http.problem.Problem;
import io.replog.http.read.ListResponses;
import io.replog.http.request.QueryParameters;
import io.replog.http.request.RequestBody;
import io.replog.http.request.StrictJsonReader;
import io.replog.http.response.AsyncResponse;
import io.replog.http.response.ClientConnection;
import io.replog.node.api.CompactionApi;
import io.replog.node.api.CompactionApi.EraseResult;
import io.replog.node.api.Node;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Handles {@code POST /erase}, which begins an erasure, and {@code GET /erase} for its progress.
 */
@Controller("/erase")
@Produces(MediaType.APPLICATION_JSON)
final class EraseController {
  private static final String GIVE_UP_HISTORY = "giveUpHistory";

  private final Node node;
  private final RequestBody bodies;

  @Serdeable.Serializable
  record Sealed(long sequence) {}

  /** See {@link CompactionApi.ErasureProgress}. */
  @Serdeable.Serializable
  @JsonInclude(JsonInclude.Include.NON_NULL)
  record Progress(
      long sequence,
      long erasedBefore,
      @Nullable String waitsFor,
      List<String> checked,
      List<String> unchecked,
      @Nullable String archive,
      @Nullable Boolean archiveKeepsVersions) {}

  EraseController(Node node, RequestBody bodies) {
    this.node = node;
    this.bodies = bodies;
  }

  @Post
  @Consumes(MediaType.ALL)
  CompletableFuture<HttpResponse<?>> erase(ServerHttpRequest<?> request) {
    QueryParameters.of(request, List.of());
    ClientConnection connection = ClientConnection.of(request);
    return bodies
        .json(request, EraseController::givesUpHistory)
        .thenCompose(
            givesUp -> {
              AsyncResponse pending = new AsyncResponse(connection);
              node.erase(givesUp, result -> pending.answer(() -> response(result)));
              return pending.response();
            });
  }

  @Get
  HttpResponse<?> progress(HttpRequest<?> request) {
    QueryParameters.of(request, List.of());
    if (node.role() != NodeRole.MASTER) {
      return response(new EraseResult.NotMaster());
    }
    CompactionApi.Status status = node.compaction();
    CompactionApi.Progress led = status == null ? null : status.progress();
    var now = led == null ? CompactionApi.ErasureProgress.NONE : led.erasure();
    Archive archive = node.archive();
    return ListResponses.uncached(
        HttpResponse.ok(
            new Progress(
                now.sequence(),
                now.erasedBefore(),
                now.waitsFor(),
                now.checked(),
                now.unchecked(),
                now.archive(),
                (archive != null && archive.keepsVersions()) ? Boolean.TRUE : null)));
  }

  private HttpResponse<?> response(EraseResult result) {
    var active = node.cluster().active();
    return switch (result) {
      case EraseResult.Sealed(long sequence) -> HttpResponse.accepted().body(new Sealed(sequence));
      case EraseResult.CompactionOff() -> Problem.compactionOff().response();
      case EraseResult.KeepsHistory() ->
          new Problem(
                  Problem.Kind.CONFLICT,
                  "an erasure deletes all earlier restore points of the archive; agree with"
                      + " \"giveUpHistory\":true (--give-up-history)")
              .response();
      case EraseResult.ReadOnlyArchive() ->
          new Problem(
                  Problem.Kind.CONFLICT,
                  "replog.archive.read-only is true or this cluster is a copy, and an erasure must"
                      + " delete in the archive; erase in the cluster that writes the archive")
              .response();
      case EraseResult.TryAgain(String why) -> new Problem(Problem.Kind.NOT_ACTIVE, why).response();
      case EraseResult.NotMaster() ->
          Problem.notMaster(active == null ? null : active.url()).response();
    };
  }

  private static boolean givesUpHistory(byte[] body) {
    return body.length > 0
        && StrictJsonReader.members(body, List.of(GIVE_UP_HISTORY), (_, value) -> value.bool())
            .getOrDefault(GIVE_UP_HISTORY, false);
  }
}
