package io.replog.http.admin;

import io.micronaut.http.HttpRequest;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.annotation.Controller;
import io.micronaut.http.annotation.Delete;
import io.replog.core.Hash;
import io.replog.history.KeptFiles;
import io.replog.http.problem.Problem;
import io.replog.http.problem.ProblemException;
import io.replog.http.request.QueryParameters;
import io.replog.http.response.AsyncResponse;
import io.replog.http.response.ClientConnection;
import io.replog.node.api.CompactionApi.GiveUpResult;
import io.replog.node.api.Node;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/** Handles {@code DELETE /kept/SHA256}, which gives up a kept file that is lost everywhere. */
@Controller("/kept")
final class GiveUpController {
  private final Node node;

  GiveUpController(Node node) {
    this.node = node;
  }

  @Delete("/{name}")
  CompletableFuture<HttpResponse<?>> giveUp(HttpRequest<?> request, String name) {
    QueryParameters.of(request, List.of());
    if (!name.matches("\\p{XDigit}{64}")) {
      throw ProblemException.invalid("the name of a kept file is 64 hexadecimal digits");
    }
    Hash file = Hash.parse(name);
    ClientConnection client = ClientConnection.of(request);
    return isInArchive(file, client)
        .thenComposeAsync(
            isArchived -> {
              if (isArchived) {
                throw new ProblemException(notLost("the archive", file));
              }
              AsyncResponse pending = new AsyncResponse(client);
              node.giveUpFile(file, result -> pending.answer(() -> response(file, result)));
              return pending.response();
            },
            client::execute);
  }

  /** The master knows only the copies on disks. */
  private CompletableFuture<Boolean> isInArchive(Hash name, ClientConnection client) {
    Executor threads = node.wholeLog().archiveReaders();
    return threads == null
        ? CompletableFuture.completedFuture(false)
        : client.supply(threads, () -> node.wholeLog().files().isIntactInArchive(name));
  }

  private HttpResponse<?> response(Hash file, GiveUpResult result) {
    var active = node.cluster().active();
    return switch (result) {
      case GiveUpResult.Plain.DONE -> HttpResponse.noContent();
      case GiveUpResult.Plain.UNKNOWN_FILE ->
          Problem.notFound("the catalog lists no kept file " + file).response();
      case GiveUpResult.Plain.NOT_LOST -> notLost("a node", file).response();
      case GiveUpResult.SilentSeat(String why) ->
          new Problem(Problem.Kind.NOT_ACTIVE, "the master gives up no file while " + why)
              .response();
      case GiveUpResult.Plain.TRY_AGAIN ->
          new Problem(
                  Problem.Kind.NOT_ACTIVE,
                  "the master cannot record the loss now; 'replog status' says why, unless the"
                      + " master is still fetching kept files from the secondaries")
              .response();
      case GiveUpResult.Plain.NOT_MASTER ->
          Problem.notMaster(active == null ? null : active.url()).response();
    };
  }

  private static Problem notLost(String holder, Hash file) {
    return new Problem(
        Problem.Kind.CONFLICT,
        holder + " has a copy of " + KeptFiles.path(file) + ", so the file is not lost");
  }
}
