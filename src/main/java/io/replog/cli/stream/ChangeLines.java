package io.replog.cli.stream;

import io.replog.cli.terminal.JsonText;
import io.replog.client.ListedStream;
import io.replog.client.StreamChange;
import io.replog.client.StreamChange.Deleted;
import io.replog.client.StreamChange.Synced;
import io.replog.client.StreamChange.Updated;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The lines of {@code replog stream list --watch}, one for each change. */
final class ChangeLines {
  private ChangeLines() {}

  static String text(StreamChange change) {
    return switch (change) {
      case Updated(ListedStream stream, var lifetime, _) ->
          "stream   %s  %s, %d %s, %s, ends at %s, %s"
              .formatted(
                  stream.name(),
                  stream.contentType(),
                  stream.appends(),
                  stream.appends() == 1 ? "append" : "appends",
                  stream.closed() ? "closed" : "open",
                  stream.offset(),
                  LifetimeCommand.text(lifetime));
      case Deleted(String name) -> "deleted  " + name;
      case Synced() -> "synced";
    };
  }

  static String json(StreamChange change) {
    Map<String, @Nullable Object> json = new LinkedHashMap<>();
    switch (change) {
      case Updated(ListedStream stream, var lifetime, _) -> {
        Duration ttl = lifetime.ttl();
        json.put("kind", "stream");
        json.put("name", stream.name());
        json.put("contentType", stream.contentType());
        json.put("appends", stream.appends());
        json.put("bytes", stream.bytes());
        json.put("offset", stream.offset());
        json.put("closed", stream.closed());
        json.put("ttlSeconds", ttl == null ? null : ttl.toSeconds());
        json.put("expiresAt", Objects.toString(lifetime.expiresAt(), null));
      }
      case Deleted(String name) -> {
        json.put("kind", "deleted");
        json.put("name", name);
      }
      case Synced() -> json.put("kind", "synced");
    }
    return JsonText.of(json);
  }
}
