package io.replog.http.stream;

import io.micronaut.http.HttpRequest;
import io.micronaut.http.MediaType;
import io.micronaut.http.MutableHttpResponse;
import io.micronaut.http.annotation.Consumes;
import io.micronaut.http.annotation.Controller;
import io.micronaut.http.annotation.Post;
import io.netty.handler.codec.http.HttpVersion;
import io.replog.config.HeapShares;
import io.replog.core.stream.Links;
import io.replog.http.connection.FrameworkExchange;
import io.replog.http.connection.ResponseWatch;
import io.replog.http.problem.Problem;
import io.replog.http.problem.Problem.Kind;
import io.replog.http.problem.ProblemException;
import io.replog.http.request.ContentType;
import io.replog.http.request.QueryParameters;
import io.replog.http.request.StreamPath;
import io.replog.http.response.ClientConnection;
import io.replog.http.response.HeapUse;
import io.replog.http.response.MemoryBudget.Share;
import io.replog.http.response.Permits;
import io.replog.http.stream.ReadResult.Refused;
import io.replog.http.stream.ReadSession.Goal;
import io.replog.node.api.Node.Cancellable;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Stream;

/** Serves {@code POST /v1/poll}: one {@link ReadSession} over many streams, answered in JSON. */
@Controller
final class PollController {
  private static final int DEFAULT_WAIT_MS = 30_000;
  private static final int MAX_POLLED_STREAMS = 100_000;

  /** The limit of polled streams bounds the memory for so much of a body for each stream. */
  private static final int USUAL_STREAM_BYTES = 128;

  private static final Problem FORBIDDEN =
      new Problem(Kind.FORBIDDEN, "the token may not read this stream");

  private static final Problem NO_HEAP =
      new Problem(Kind.OVERLOADED, "the streams, connections and polls of this node fill its heap");

  private final StreamReads reads;
  private final HeapUse heap;
  private final Permits polledStreams = new Permits(MAX_POLLED_STREAMS);

  PollController(StreamReads reads, HeapUse heap) {
    this.heap = heap;
    this.reads = reads;
  }

  @Post(StreamPath.POLL)
  @Consumes(MediaType.ALL)
  CompletableFuture<MutableHttpResponse<?>> poll(HttpRequest<?> request) {
    QueryParameters query = QueryParameters.of(request, List.of("wait", "limit"));
    Duration wait = query.maxWait("wait", DEFAULT_WAIT_MS);
    int limit = (int) query.wholeNumber("limit", 1, Links.PAGE_APPENDS, Links.PAGE_APPENDS);
    ClientConnection client = ClientConnection.of(request);
    ContentType type = ContentType.of(request.getHeaders().get("Content-Type"));
    byte[] body = FrameworkExchange.body(client);
    Map<String, Start> starts = PollBody.parse(type.toUtf8(body));
    Cancellable admission = admit(starts.size(), body.length, client);
    boolean mayCompress =
        client.acceptsGzip() && !ClientConnection.version(request).equals(HttpVersion.HTTP_1_0);
    return poll(starts, limit, wait, mayCompress, client).whenComplete((_, _) -> admission.close());
  }

  /** A poll counts as one event stream, and each of its streams as a waiter. */
  private Cancellable admit(int streams, int bodyBytes, ClientConnection client) {
    Cancellable place = reads.tails().admit(client);
    if (!polledStreams.tryAcquire(streams)) {
      place.close();
      client.letGo();
      throw new ProblemException(polledStreams.exceeded("streams in open polls"));
    }
    long heapBytes = (long) streams * HeapShares.POLLED_STREAM_BYTES;
    heap.add(heapBytes);
    Share memory = reads.memory().newShare();
    Cancellable admission =
        () -> {
          memory.close();
          heap.remove(heapBytes);
          polledStreams.release(streams);
          place.close();
        };
    if (!heap.fits()) {
      admission.close();
      client.letGo();
      throw new ProblemException(NO_HEAP);
    }
    // the session and the row each have a copy of a name
    int longNames = 2 * (bodyBytes - streams * USUAL_STREAM_BYTES);
    if (longNames > 0 && !memory.tryReserve(longNames)) {
      admission.close();
      throw new ProblemException(PageLoader.NO_MEMORY);
    }
    return admission;
  }

  private CompletableFuture<MutableHttpResponse<?>> poll(
      Map<String, Start> starts,
      int limit,
      Duration wait,
      boolean mayCompress,
      ClientConnection client) {
    List<Map.Entry<String, Start>> shuffled = new ArrayList<>(starts.entrySet());
    // a full response omits the last streams, and none may starve
    Collections.shuffle(shuffled, ThreadLocalRandom.current());
    Map<String, Start> allowed = new LinkedHashMap<>();
    List<ReadResult> forbidden = new ArrayList<>();
    for (Map.Entry<String, Start> stream : shuffled) {
      if (client.caller().reaches(stream.getKey())) {
        allowed.put(stream.getKey(), stream.getValue());
      } else {
        forbidden.add(new Refused(stream.getKey(), stream.getValue(), FORBIDDEN));
      }
    }
    PageLoader loader = reads.loader(client);
    ReadSession session = new ReadSession(reads, client, loader, allowed, limit, wait, true);
    CompletableFuture<MutableHttpResponse<?>> response =
        session
            .next(forbidden.isEmpty() && !allowed.containsValue(Start.NOW) ? Goal.NEWS : Goal.PAGES)
            .thenApply(
                results -> {
                  session.close();
                  List<ReadResult> pages =
                      Stream.concat(forbidden.stream(), results.stream())
                          .filter(page -> page.isNews() || page.from().equals(Start.NOW))
                          .toList();
                  pages.forEach(page -> countIfFailed(page, client));
                  return JsonPages.all(pages, reads.body(loader, client), mayCompress);
                });
    return StreamReads.finish(response, session, loader, client);
  }

  private static void countIfFailed(ReadResult page, ClientConnection client) {
    if (page instanceof Refused refused) {
      ResponseWatch.hides(client, refused.problem());
    }
  }
}
