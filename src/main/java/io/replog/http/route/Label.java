package io.replog.http.route;

import io.micronaut.http.MediaType;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpRequest;
import java.util.Locale;

/**
 * The kinds of requests that metrics and log lines tell apart. The set is fixed, so that no name of
 * a stream and no path reaches a label.
 */
public enum Label {
  APPEND(true),
  READ(true),
  STREAM_WRITE(true),
  STREAM_READ(true),
  /** Event streams, long polls, and polls of many streams. */
  FOLLOW(false),
  POSITION(true),
  CLAIM(false),
  LEASE(true),
  RECEIPT(false),
  /** The state of the cluster, and the lists of streams and pools. */
  STATUS(true),
  ADMIN(false),
  PROBE(false),
  /** The dashboard's files, and what the dashboard asks other nodes. */
  DASHBOARD(false),
  /** Confirmations of reads. They count only if the caller is not taken for a node. */
  NODE(false),
  /** Unknown paths, and requests without a valid target. */
  OTHER(false);

  private final boolean isTimed;
  private final String text = name().toLowerCase(Locale.ROOT).replace('_', '-');

  Label(boolean isTimed) {
    this.isTimed = isTimed;
  }

  public String text() {
    return text;
  }

  /** Returns false if requests wait on purpose, or if their time says nothing about clients. */
  public boolean isTimed() {
    return isTimed;
  }

  /** Returns {@link #FOLLOW} for a read that waits for new data, and otherwise this label. */
  public Label of(HttpRequest request) {
    boolean follows =
        this == READ ? waits(request) : this == STREAM_READ && hasParameter(request.uri(), "live=");
    return follows ? FOLLOW : this;
  }

  private static boolean waits(HttpRequest request) {
    String target = request.uri();
    return (hasParameter(target, "wait=") && !hasParameter(target, "wait=0"))
        || request.headers().get(HttpHeaderNames.ACCEPT, "").contains(MediaType.TEXT_EVENT_STREAM);
  }

  private static boolean hasParameter(String target, String start) {
    for (int at = target.indexOf('?'); at >= 0; at = target.indexOf('&', at + 1)) {
      if (target.regionMatches(true, at + 1, start, 0, start.length())) {
        return true;
      }
    }
    return false;
  }
}
