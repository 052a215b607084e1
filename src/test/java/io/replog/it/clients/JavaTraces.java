package io.replog.it.clients;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.opentelemetry.sdk.trace.data.SpanData;
import io.replog.client.Claim;
import io.replog.client.ClientException;
import io.replog.client.ClientTracing;
import io.replog.client.NamedStream;
import io.replog.client.NamedStream.AppendOptions;
import io.replog.client.RecordingSdk;
import io.replog.client.ReplogClient;
import io.replog.client.Worker;
import io.replog.client.Write;
import io.replog.it.harness.Json;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/** The Java program of {@link TracesIT}: {@code write PREFIX} or {@code work PREFIX}. */
final class JavaTraces {
  private static final int CALLERS = 32;
  private static final String JSON = "application/json";
  private static final byte[] VALUE = "\"secret-value\"".getBytes(UTF_8);
  private static final AppendOptions CREATE = AppendOptions.NONE.withCreate(true);

  private JavaTraces() {}

  public static void main(String[] args) throws Exception {
    var sdk = new RecordingSdk(JavaTraces::print);
    try (ReplogClient client = ClientTracing.enable(ReplogClient.fromEnvironment(), sdk)) {
      if (args[0].equals("write")) {
        writeAtOnce(client, sdk, args[1]);
      } else {
        work(client, args[1]);
      }
    }
  }

  private static void writeAtOnce(ReplogClient client, RecordingSdk sdk, String prefix)
      throws Exception {
    var start = new CyclicBarrier(CALLERS);
    List<Future<?>> ends = new ArrayList<>();
    try (var threads = Executors.newFixedThreadPool(CALLERS)) {
      for (int i = 0; i < CALLERS; i++) {
        int caller = i;
        ends.add(
            threads.submit(
                () -> {
                  start.await();
                  sdk.inRequest(caller, () -> write(client, prefix + caller, caller % 2 == 1));
                  return caller;
                }));
      }
    }
    for (Future<?> end : ends) {
      end.get();
    }
  }

  private static Object write(ReplogClient client, String stream, boolean commits)
      throws ClientException {
    return commits
        ? client.commit(
            List.of(
                Write.append(stream, CREATE, JSON, VALUE),
                Write.append("other/" + stream, CREATE, JSON, VALUE)))
        : client.stream(stream).appendWith(CREATE, JSON, VALUE);
  }

  private static void work(ReplogClient client, String prefix) throws ClientException {
    Set<String> handled = ConcurrentHashMap.newKeySet();
    Claim.Handler handler =
        claim -> {
          client.stream(claim.stream()).read(NamedStream.BEGINNING, _ -> {});
          handled.add(claim.stream());
          return handled.size() == CALLERS ? Claim.Result.DONE_AND_STOP : Claim.Result.DONE;
        };
    client.worker("traces", prefix, Worker.Options.DEFAULT.withConcurrency(8), handler).run();
  }

  private static void print(SpanData span) {
    Map<String, Object> attributes = new HashMap<>();
    span.getAttributes().forEach((key, value) -> attributes.put(key.getKey(), value));
    Map<String, Object> line = new HashMap<>();
    line.put("name", span.getName());
    line.put("traceId", span.getTraceId());
    line.put("spanId", span.getSpanId());
    line.put("kind", span.getKind().name());
    line.put("attributes", attributes);
    if (span.getParentSpanContext().isValid()) {
      line.put("parentId", span.getParentSpanId());
    }
    System.out.println(Json.object(line));
  }
}
