package io.replog.client;

import static java.util.Objects.requireNonNull;

import io.replog.client.Retries.Kind;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The attempts of one commit. A key or a producer on one of its appends makes it safe to repeat.
 */
final class Commit {
  private static final Problem NO_ROUTE =
      new Problem(
          501, "", "The cluster takes no commits", "a proxy must pass POST /v1/writes", Map.of());

  /** A node of 0.13.0 refuses the id of a call with this text. */
  private static final String UNKNOWN_CALL = "unknown member \"call\"";

  private final List<Write> writes;
  private final WriteCall call;

  /** The index of the append that has the key or the producer, or -1. */
  private final int numbered;

  private boolean namesCall;
  private @Nullable String traceparent;

  private record Result(List<String> offsets, boolean isRepeated) {}

  private Commit(
      Retries retries,
      List<Write> writes,
      @Nullable String key,
      boolean isFinish,
      @Nullable String traceparent) {
    if (writes.isEmpty()) {
      throw new IllegalArgumentException("a commit needs at least one write");
    }
    this.writes = List.copyOf(writes);
    this.numbered = isFinish ? -1 : indexOfProducer(this.writes, key != null);
    if (key != null && numbered < 0) {
      throw new IllegalArgumentException("a commit with a key needs an append, to keep the key");
    }
    this.namesCall = !isFinish;
    this.traceparent = traceparent;
    var stream = new NamedStream(retries, this.writes.get(Math.max(0, numbered)).stream());
    boolean isRemembered = numbered >= 0 || (namesCall && writes.stream().anyMatch(Write::creates));
    this.call =
        new WriteCall(
            retries, stream, key, isRemembered ? Kind.KEYED_WRITE : Kind.REPEATABLE_WRITE);
  }

  /** Returns an offset for each write. */
  static List<String> run(Retries retries, List<Write> writes, @Nullable String key)
      throws ClientException {
    return retries
        .spans()
        .call(
            "commit",
            null,
            traceparent -> new Commit(retries, writes, key, false, traceparent).run());
  }

  /** Like {@link #run}, for writes with a job's position, which refuses each repetition. */
  static List<String> finish(Retries retries, List<Write> writes, @Nullable String traceparent)
      throws ClientException {
    return new Commit(retries, writes, null, true, traceparent).run();
  }

  /** A key goes to the first append. A producer prefers a stream that exists, and so knows it. */
  private static int indexOfProducer(List<Write> writes, boolean hasKey) {
    int first = -1;
    for (int i = 0; i < writes.size(); i++) {
      if (writes.get(i).isAppend()) {
        if (hasKey || !writes.get(i).creates()) {
          return i;
        }
        first = first < 0 ? i : first;
      }
    }
    return first;
  }

  private List<String> run() throws ClientException {
    if (numbered < 0) {
      return call.send(this::attempt).offsets;
    }
    boolean creates = writes.get(numbered).creates();
    return call.sendNumbered(this::attempt, creates, this::refusalOfProducer, Result::isRepeated)
        .offsets;
  }

  private @Nullable Problem refusalOfProducer(ProblemException e) {
    return e instanceof CommitRefusedException refused ? refused.failures().get(numbered) : null;
  }

  private Result attempt(Transport node) throws ClientException {
    boolean isTraced = traceparent != null && node.traceSupport().isAssumed();
    Response response =
        node.send(Request.ofJson("POST", "/v1/writes", body(isTraced)), NamedStream.TIMEOUT);
    if (response.status() != 200) {
      ClientException error = node.errorFrom(response);
      if (isTraced && node.traceSupport().learnsRefusalFrom(error)) {
        return attempt(node);
      }
      if (isTraced && error.status() == 413) { // the commit may fit without its trace
        traceparent = null;
        return attempt(node);
      }
      if (namesCall && error.status() == 400 && ("" + error).contains(UNKNOWN_CALL)) {
        namesCall = false;
        return attempt(node);
      }
      if (response.status() == 404 && !(error instanceof CommitRefusedException)) {
        error = new ProblemException(NO_ROUTE);
        error.setFinal(call.isInDoubt());
      }
      throw error;
    }
    Json answer = node.parse(response, node.body(response), (json, _) -> json);
    List<Json> results = answer.objects("results");
    if (results.size() != writes.size()) {
      throw SharedWrites.badResult(node);
    }
    List<String> offsets = new ArrayList<>();
    for (int i = 0; i < writes.size(); i++) {
      offsets.add(results.get(i).text("offset", writes.get(i).safeOffset()));
    }
    return new Result(List.copyOf(offsets), answer.isTrue("repeated"));
  }

  private String body(boolean isTraced) {
    return Json.write(
        out -> {
          out.writeBooleanProperty("atomic", true);
          out.writeArrayPropertyStart("writes");
          for (int i = 0; i < writes.size(); i++) {
            Write write = writes.get(i);
            write.writeMembers(out.writeStartObject());
            if (i == numbered) {
              out.writeName("producer").writeRawValue(requireNonNull(call.numbers()).json());
            }
            if (isTraced && write.isAppend()) {
              out.writeStringProperty(Spans.TRACEPARENT, traceparent);
            }
            // without the call's id, a new stream would take the commit a second time
            if (write.creates() && (namesCall || i != numbered || !call.isInDoubt())) {
              write.writeCreation(out.writeObjectPropertyStart("create"));
              if (namesCall) {
                call.writeIdentity(out);
              }
              out.writeEndObject();
            }
            out.writeEndObject();
          }
          out.writeEndArray();
        });
  }
}
