package io.replog.client;

import io.replog.client.Retries.Kind;
import java.io.InputStream;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Shows the pools of workers, and repairs work that is stuck. Only a master or a standby answers.
 * This class is thread-safe.
 */
public final class Pools {
  private final Retries retries;

  /** A result, and the master's response from which it was read. */
  public record Answer<T>(T value, String json) {}

  /**
   * What a skip has passed.
   *
   * @param next the reader's position now
   * @param page the skipped append; null if it could not be read
   */
  public record Skipped(String next, @Nullable StreamPage page) {}

  /**
   * A reader that is behind, although no worker has claimed these streams at the present master.
   *
   * @param prefix the folder that has all these streams
   * @param streams at least so many
   */
  public record Unclaimed(String reader, String prefix, long streams) {
    private static Unclaimed of(Json json) {
      return new Unclaimed(
          json.text("reader", ""), json.text("prefix", ""), json.number("streams", 0));
    }
  }

  Pools(Retries retries) {
    this.retries = retries;
  }

  /** Returns the pools from which workers have claimed at the present master. */
  public Answer<List<Pool>> list() throws ClientException {
    return retries.send(
        Kind.READ,
        node ->
            node.get(
                "/v1/pools",
                (json, text) ->
                    json.members().containsKey("pools")
                        ? new Answer<>(json.objects("pools").stream().map(Pool::of).toList(), text)
                        : null));
  }

  /** Returns up to 100 readers whose work may wait, from the first 5000 streams. */
  public List<Unclaimed> unclaimed() throws ClientException {
    return retries.send(
        Kind.READ,
        node ->
            node.get(
                "/v1/pools",
                (json, _) -> json.objects("unclaimed").stream().map(Unclaimed::of).toList()));
  }

  /**
   * Makes the present master stop reporting a retired pool, until the pool's next claim. Appends
   * and positions stay.
   *
   * @throws ProblemException with status 409 while the pool has workers
   */
  public void forget(String reader, String prefix) throws ClientException {
    retries.send(
        Kind.READ, // it writes no entry
        node ->
            node.body(
                node.expect(204, node.request(path(reader, prefix), "application/json").DELETE())));
  }

  private static String path(String reader, String prefix) {
    return "/v1/pools/%s?prefix=%s"
        .formatted(NamedStream.encode(reader), NamedStream.encode(prefix));
  }

  /** Returns the backlog of any reader and prefix, also if no worker has ever run. */
  public Answer<Pool> show(String reader, String prefix) throws ClientException {
    String path = path(reader, prefix);
    return retries.send(
        Kind.READ,
        node ->
            node.get(
                path,
                (json, text) ->
                    json.text("reader") == null ? null : new Answer<>(Pool.of(json), text)));
  }

  /**
   * Ends the pause of a stream that has failed.
   *
   * @throws ProblemException with status 412 if the position is no longer {@code from}
   */
  public void retry(String reader, String stream, String from) throws ClientException {
    retries.send(
        Kind.READ, // it writes no entry
        node -> node.body(node.expect(204, request(node, "retry", reader, stream, from, false))));
  }

  /**
   * Moves the reader past the next append, or past all that are gone.
   *
   * @throws ProblemException with status 412 if the position is no longer {@code from}; 409 if it
   *     is the end, or if the next append has not failed alone
   * @throws LostAnswerException if the outcome is unknown; the same call skips nothing more
   */
  public Answer<Skipped> skip(String reader, String stream, String from) throws ClientException {
    return skip(reader, stream, from, false);
  }

  /** Like {@link #skip}, also if the next append has not failed alone. */
  public Answer<Skipped> forceSkip(String reader, String stream, String from)
      throws ClientException {
    return skip(reader, stream, from, true);
  }

  private Answer<Skipped> skip(String reader, String stream, String from, boolean isForced)
      throws ClientException {
    return retries.send(
        Kind.REPEATABLE_WRITE,
        node -> {
          HttpResponse<InputStream> response =
              node.send(request(node, "skip", reader, stream, from, isForced), NamedStream.TIMEOUT);
          if (response.statusCode() != 200) {
            throw node.errorFrom(response);
          }
          String body = JsonPage.body(node, response);
          JsonPage skipped = JsonPage.parse(node, response, body);
          String next = skipped.head().text("next");
          if (next == null) {
            throw node.badAnswer(response, "the response names no position");
          }
          return new Answer<>(new Skipped(next, skipped.page()), body);
        });
  }

  private static HttpRequest.Builder request(
      Transport node, String action, String reader, String stream, String from, boolean isForced) {
    return Lease.request(
        node,
        reader,
        stream,
        out -> {
          out.writeStringProperty("action", action);
          out.writeStringProperty("from", from);
          if (isForced) {
            out.writeBooleanProperty("force", true);
          }
        });
  }
}
