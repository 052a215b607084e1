package io.replog.client;

import io.replog.client.Retries.Kind;
import java.io.InputStream;
import java.net.http.HttpResponse;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.IntStream;

/** The attempts of one commit. A key on one of its appends makes it safe to repeat. */
final class Commit {
  private static final Problem NO_ROUTE =
      new Problem(
          501,
          "",
          "The cluster takes no commits",
          "POST /v1/writes needs a master of 0.13.0, and a proxy that passes it",
          Map.of());

  private final Retries retries;
  private final List<Write> writes;

  /** The index of the append that has the key, or -1. */
  private final int keyed;

  private final String randomProducer;
  private final Retries.Call call;
  private volatile boolean isRepeated;

  /**
   * @param isGuarded whether a position with {@code from} lets each repetition fail
   */
  Commit(Retries retries, List<Write> writes, boolean isGuarded) {
    if (writes.isEmpty()) {
      throw new IllegalArgumentException("a commit needs at least one write");
    }
    this.retries = retries;
    this.writes = List.copyOf(writes);
    this.keyed =
        IntStream.range(0, writes.size())
            .boxed()
            .filter(i -> writes.get(i).key() != null || (writes.get(i).isAppend() && !isGuarded))
            .min(
                Comparator.comparing((Integer i) -> writes.get(i).key() == null)
                    .thenComparing(i -> writes.get(i).creates()))
            .orElse(-1);
    this.randomProducer = StreamBatches.newProducerId(first(), UUID.randomUUID().toString());
    this.call = retries.call(keyed < 0 ? Kind.REPEATABLE_WRITE : Kind.KEYED_WRITE);
  }

  List<String> run() throws ClientException {
    return call.send(
        node -> retries.watch(node, false).ofStream(first().path()).send(this::attempt));
  }

  /** Returns whether the master has known the key, and so has stored nothing this time. */
  boolean isRepeated() {
    return isRepeated;
  }

  private NamedStream first() {
    return new NamedStream(retries, writes.getFirst().stream());
  }

  private List<String> attempt(Transport node) throws ClientException {
    HttpResponse<InputStream> response =
        node.send(ReplogClient.request(node, "POST", "/v1/writes", body()), NamedStream.TIMEOUT);
    if (response.statusCode() != 200) {
      ClientException error = node.errorFrom(response);
      if (response.statusCode() == 404 && !(error instanceof CommitRefusedException)) {
        error = new ProblemException(NO_ROUTE);
        error.setFinal(call.isInDoubt());
      }
      throw error;
    }
    Json answer = node.parse(response, node.body(response), (json, _) -> json);
    List<Json> results = answer.objects("results");
    isRepeated = answer.isTrue("repeated");
    if (results.size() != writes.size()) {
      throw SharedWrites.badResult(node);
    }
    return results.stream().map(result -> result.text("offset", "")).toList();
  }

  private String body() {
    return Json.write(
        out -> {
          out.writeBooleanProperty("atomic", true);
          out.writeArrayPropertyStart("writes");
          for (int i = 0; i < writes.size(); i++) {
            // a lost attempt may have stored the key in a stream that somebody has deleted since
            boolean creates = writes.get(i).creates() && !(i == keyed && call.isInDoubt());
            writes.get(i).json(creates).write(out.writeStartObject());
            if (i == keyed && writes.get(i).key() == null) {
              out.writeObjectPropertyStart("producer").writeStringProperty("id", randomProducer);
              out.writeNumberProperty("epoch", 0).writeNumberProperty("seq", 0).writeEndObject();
            }
            out.writeEndObject();
          }
          out.writeEndArray();
        });
  }
}
