package io.replog.http.append;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.CompletableFuture.completedFuture;

import io.micronaut.http.HttpHeaders;
import io.micronaut.http.MediaType;
import io.micronaut.http.MutableHttpResponse;
import io.netty.handler.codec.http.HttpMethod;
import io.replog.core.AppendOutcome;
import io.replog.core.Refusal;
import io.replog.core.stream.Commit;
import io.replog.core.stream.JsonSpan;
import io.replog.core.stream.StreamOutcome;
import io.replog.core.stream.StreamRequest;
import io.replog.history.ReadExecutor;
import io.replog.http.access.RequestAuthenticator;
import io.replog.http.problem.ProblemException;
import io.replog.http.request.ContentType;
import io.replog.http.request.StreamPath;
import io.replog.http.response.MemoryBudget;
import io.replog.http.route.Permission;
import io.replog.node.api.Node;
import io.replog.node.read.Renewals;
import io.replog.trust.Caller;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * {@code POST /v1/writes}: many writes to streams in one request. Each gets the result that it
 * would get alone. Only a request of which the master has taken nothing is refused as a whole. With
 * {@code atomic}, the writes are one {@link Commit}.
 */
final class SharedWrite implements Write<List<StreamOutcome>> {
  /** The room for one result with a problem, apart from the percent-encoded name in it. */
  private static final int RESULT_BYTES = 512;

  private final Node node;
  private final MemoryBudget.Share responseMemory;
  private final Caller caller;
  private final RequestAuthenticator authenticator;
  private final ReadExecutor readers;
  private final ContentType type;

  /** One for each write. Known after {@link #parse}. */
  private List<Part> parts = List.of();

  /** The streams of the writes whose results have a status from 500 on. */
  private final List<String> failedStreams = new ArrayList<>();

  private boolean isAtomic;
  private boolean mayBeOvertaken;

  private sealed interface Part {}

  /** A write that is not valid or not allowed. */
  private record Rejected(MutableHttpResponse<?> response) implements Part {}

  private record Submitted(StreamAnswer answer, long size) implements Part {}

  /**
   * @throws ProblemException 415, if the body is not JSON
   */
  SharedWrite(
      Node node,
      HttpHeaders headers,
      Caller caller,
      RequestAuthenticator authenticator,
      ReadExecutor readers,
      MemoryBudget memory) {
    this.responseMemory = memory.newShare();
    this.node = node;
    this.caller = caller;
    this.authenticator = authenticator;
    this.readers = readers;
    this.type = ContentType.of(headers.get(HttpHeaders.CONTENT_TYPE));
    if (!type.name().equals(MediaType.APPLICATION_JSON) && !type.isUnspecified()) {
      throw type.unsupported(MediaType.APPLICATION_JSON);
    }
  }

  @Override
  public Parsed<List<StreamOutcome>> parse(
      HttpHeaders headers, byte[] sent, @Nullable String token) {
    byte[] body = type.toUtf8(sent);
    List<StreamRequest> requests = new ArrayList<>();
    WritesReader.Body split = WritesReader.split(body);
    isAtomic = split.isAtomic();
    parts = split.writes().stream().map(write -> read(write, token, requests)).toList();
    List<StreamRequest> submitted = isAtomic ? commitOf(requests) : requests;
    mayBeOvertaken = requests.stream().anyMatch(StreamRequest::mayBeOvertaken);
    long responseBytes =
        (long) RESULT_BYTES * parts.size()
            + 3L
                * requests.stream()
                    .mapToInt(request -> request.name().getBytes(UTF_8).length)
                    .sum();
    if (responseBytes > 2 * MemoryBudget.MIN_CHUNK_BYTES) {
      responseMemory.require(responseBytes); // later, a refusal would deny stored writes
    }
    return new Parsed<>(
        parts.size(),
        requests.stream().mapToLong(StreamRequest::size).sum(),
        submitted.isEmpty()
            ? SharedWrite::submitNothing
            : (master, onResult, via, onTaken) ->
                master.streams().writeAll(submitted, onResult, via, onTaken, readers),
        () -> AppendTraces.forwarded(HttpMethod.POST, StreamPath.WRITES, headers, List.of(), body));
  }

  @Override
  public @Nullable Refusal refusal(List<StreamOutcome> outcomes) {
    Refusal first = outcomes.isEmpty() ? null : outcomes.getFirst().refusal();
    boolean isOfNode =
        first instanceof Refusal.NotMaster
            || first instanceof Refusal.NotActive
            || first instanceof Refusal.NoQuorum
            || first instanceof Refusal.Overloaded;
    return isOfNode && outcomes.stream().allMatch(outcomes.getFirst()::equals) ? first : null;
  }

  @Override
  public CompletableFuture<MutableHttpResponse<?>> finish(
      List<StreamOutcome> outcomes, Measurement measurement) {
    if (isAtomic) {
      MutableHttpResponse<?> response = finishCommit(outcomes, measurement);
      measurement.finishTrace(
          response.code() == 200 ? AppendMetrics.Outcome.SATISFIED : AppendMetrics.Outcome.REFUSED);
      return completedFuture(response);
    }
    List<MutableHttpResponse<?>> responses = respondToAll(outcomes, measurement);
    Refusal ofAll = refusal(outcomes);
    if (ofAll != null) {
      measurement.finishTrace(AppendMetrics.Outcome.REFUSED);
      return completedFuture(OutcomeMapper.response(new AppendOutcome.Refused(ofAll)));
    }
    measurement.finishTrace(AppendMetrics.Outcome.SATISFIED);
    return completedFuture(WriteResults.of(responses));
  }

  @Override
  public void onResponse(int status, Renewals renewals) {
    if (status >= 500) {
      onFailed(renewals);
    } else {
      failedStreams.forEach(renewals::renew);
    }
  }

  @Override
  public void onFailed(Renewals renewals) {
    for (Part part : parts) {
      if (part instanceof Submitted(StreamAnswer answer, _)) {
        renewals.renew(answer.name());
      }
    }
  }

  @Override
  public boolean mayBeOvertaken() {
    return mayBeOvertaken;
  }

  @Override
  public void release() {
    responseMemory.close();
  }

  /** Returns no request if a write is rejected. */
  private List<StreamRequest> commitOf(List<StreamRequest> requests) {
    try {
      return requests.size() < parts.size() ? List.of() : List.of(Commit.of(requests));
    } catch (IllegalArgumentException e) {
      throw ProblemException.invalid(String.valueOf(e.getMessage()));
    }
  }

  private MutableHttpResponse<?> finishCommit(
      List<StreamOutcome> outcomes, Measurement measurement) {
    SortedMap<Integer, MutableHttpResponse<?>> failures = new TreeMap<>();
    switch (outcomes.isEmpty() ? null : outcomes.getFirst()) {
      case null -> {
        for (int i = 0; i < parts.size(); i++) {
          if (parts.get(i) instanceof Rejected(MutableHttpResponse<?> response)) {
            failures.put(i, response);
          }
        }
      }
      case StreamOutcome.CommitRefused(var refused) ->
          refused.forEach(
              (index, outcome) ->
                  failures.put(index, respond((Submitted) parts.get(index), outcome, measurement)));
      case StreamOutcome.Committed(List<StreamOutcome> results, boolean isRepeated) -> {
        return WriteResults.of(respondToAll(results, measurement), isRepeated);
      }
      case StreamOutcome ofAll -> {
        return respond((Submitted) parts.getFirst(), ofAll, measurement);
      }
    }
    return WriteResults.refusal(failures);
  }

  private List<MutableHttpResponse<?>> respondToAll(
      List<StreamOutcome> outcomes, Measurement measurement) {
    List<MutableHttpResponse<?>> responses = new ArrayList<>(parts.size());
    Iterator<StreamOutcome> next = outcomes.iterator();
    for (Part part : parts) {
      responses.add(
          switch (part) {
            case Rejected(MutableHttpResponse<?> response) -> response;
            case Submitted submitted -> respond(submitted, next.next(), measurement);
          });
    }
    return responses;
  }

  private MutableHttpResponse<?> respond(
      Submitted part, StreamOutcome outcome, Measurement measurement) {
    StreamAnswer answer = part.answer();
    MutableHttpResponse<?> response =
        answer.respond(outcome, node, measurement.ofPart(answer.hasData() ? 1 : 0, part.size()));
    if (isAtomic && outcome instanceof StreamOutcome.ReaderStored) {
      response.header(StreamResponses.NEXT_OFFSET, String.valueOf(answer.position()));
    }
    if (response.code() >= 500) {
      failedStreams.add(answer.name());
    }
    return response;
  }

  private static Node.Cancellable submitNothing(
      Node node, Consumer<List<StreamOutcome>> onResult, Executor via, Runnable onTaken) {
    onTaken.run();
    onResult.accept(List.of());
    return () -> {};
  }

  /** Adds a valid write that the caller may send to the requests. */
  private Part read(JsonSpan write, @Nullable String token, List<StreamRequest> requests) {
    try {
      StreamRequest request = WritesReader.read(write, isAtomic, token);
      StreamAnswer answer = StreamAnswer.to(request);
      boolean hasRole =
          request.leavesDataAlone() || authenticator.allowsOnStreams(caller, Permission.APPEND);
      if (answer.isOfProducer() && !(hasRole && caller.reaches(request.name()))) {
        return new Rejected(authenticator.producerDenial(caller));
      } else if (!hasRole) {
        return new Rejected(authenticator.denial(caller, Permission.APPEND));
      }
      RequestAuthenticator.requireReach(caller, request.name());
      requests.add(request);
      return new Submitted(answer, request.size());
    } catch (ProblemException rejection) {
      return new Rejected(rejection.problem().response());
    }
  }
}
