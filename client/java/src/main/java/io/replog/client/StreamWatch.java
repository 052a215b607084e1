package io.replog.client;

import io.replog.client.Retries.Kind;
import io.replog.client.StreamChange.Deleted;
import io.replog.client.StreamChange.Synced;
import io.replog.client.StreamChange.Updated;
import java.time.DateTimeException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * One call of {@link ReplogClient#watch}. Each connection begins with the whole list, so this class
 * remembers what the listener knows, and passes on only the differences. It takes a missing stream
 * for deleted only once a list is complete.
 */
final class StreamWatch {
  private static final Duration RECONNECT = Duration.ofMillis(200);

  private final ReplogClient client;
  private final Retries.Call call;
  private final String path;
  private final Predicate<StreamChange> listener;
  private final Map<String, State> known = new HashMap<>();
  private boolean hasReportedSynced;

  /**
   * The content of an event {@code stream}.
   *
   * @param id differs once the stream has been deleted and created again
   */
  private record State(String id, Updated change) {
    static @Nullable State of(Json json, String text) {
      String id = json.text("id");
      if (id == null || json.text("name") == null || json.text("offset") == null) {
        return null;
      }
      try {
        return new State(
            id,
            new Updated(
                ListedStream.of(json),
                Lifetime.of(json.number("ttlSeconds"), json.text("expiresAt")),
                NamedStream.Caps.of(
                    json.number("maxAppends"),
                    json.number("maxBytes"),
                    json.number("maxAgeSeconds"))));
      } catch (IllegalArgumentException | DateTimeException badLifetime) {
        return null; // the caller reports an unexpected document
      }
    }

    String name() {
      return change.stream().name();
    }
  }

  StreamWatch(Retries retries, String prefix, Predicate<StreamChange> listener) {
    if (!prefix.isEmpty() && !prefix.endsWith("/")) {
      throw new IllegalArgumentException("the prefix of a watch must be empty, or end with /");
    }
    this.client = retries.client();
    this.call = retries.call(Kind.POLL);
    this.path = "/v1/streams?prefix=" + NamedStream.encode(prefix) + "&live=sse";
    this.listener = listener;
  }

  /** Watches until the listener returns false. */
  void run() throws ClientException {
    while (call.send(this::watchOn)) {
      client.pause(RECONNECT); // after an interrupt or a close, the next request fails
    }
  }

  /** Reads one response. Returns whether to connect again. */
  private boolean watchOn(Transport node) throws ClientException {
    Set<String> unlisted = new TreeSet<>(known.keySet());
    boolean isListComplete = false;
    try (RecordStream events = RecordStream.events(node, path)) {
      for (var event = events.nextEvent(); event != null; event = events.nextEvent()) {
        boolean goesOn =
            switch (event.name()) {
              case "stream" -> {
                State state = events.parse(event, State::of);
                unlisted.remove(state.name());
                yield update(state);
              }
              case "deleted" -> delete(events.parse(event, (json, text) -> json.text("name")));
              case "synced" -> {
                isListComplete = true;
                call.onProgress(Kind.ENDLESS_READ);
                yield sync(unlisted);
              }
              default -> true; // a comment, or an event of a later version
            };
        if (!goesOn) {
          return false;
        }
      }
    }
    if (!isListComplete) {
      throw new LostAnswerException(node.url(), "the watch ended within its list", null);
    }
    return true;
  }

  private boolean update(State state) {
    State old = known.put(state.name(), state);
    if (old != null && !old.id.equals(state.id) && !listener.test(new Deleted(state.name()))) {
      return false;
    }
    return state.equals(old) || listener.test(state.change);
  }

  private boolean delete(String name) {
    return known.remove(name) == null || listener.test(new Deleted(name));
  }

  private boolean sync(Set<String> unlisted) {
    for (String name : unlisted) {
      if (!delete(name)) {
        return false;
      }
    }
    boolean isFirst = !hasReportedSynced;
    hasReportedSynced = true;
    return !isFirst || listener.test(new Synced());
  }
}
