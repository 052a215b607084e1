package io.replog.http.metrics;

import io.micronaut.http.MediaType;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.replog.http.request.StreamPath;
import java.util.Locale;

/**
 * The kinds of requests that metrics and log lines tell apart. The set is fixed, so that no name of
 * a stream and no path reaches a label.
 */
public enum Route {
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
  /** Confirmations of reads. They count only if no certificate shows that a node asks. */
  NODE(false),
  /** Unknown paths, and requests without a valid target. */
  OTHER(false);

  private record Prefix(String path, Route reading, Route writing) {}

  /** The first match applies, and the most frequent requests come first. */
  private static final Prefix[] PREFIXES = {
    new Prefix(StreamPath.PREFIX, STREAM_READ, STREAM_WRITE),
    new Prefix("/read-index", NODE, NODE),
    new Prefix("/messages", READ, APPEND),
    new Prefix(StreamPath.POLL, FOLLOW, FOLLOW),
    new Prefix(StreamPath.READERS, POSITION, POSITION),
    new Prefix(StreamPath.CLAIMS, CLAIM, CLAIM),
    new Prefix(StreamPath.LEASES, LEASE, LEASE),
    new Prefix(StreamPath.STARTS, OTHER, STREAM_WRITE),
    new Prefix("/v1/streams", STATUS, OTHER),
    new Prefix("/v1/pools", STATUS, OTHER),
    new Prefix("/health", PROBE, OTHER),
    new Prefix("/prometheus", PROBE, OTHER),
    new Prefix("/metrics", PROBE, OTHER),
    new Prefix("/cluster/events", FOLLOW, OTHER),
    new Prefix("/cluster/verify", ADMIN, OTHER),
    new Prefix("/cluster", STATUS, OTHER),
    new Prefix("/hash/", READ, OTHER),
    new Prefix("/secondaries", STATUS, ADMIN),
    new Prefix("/trim", ADMIN, ADMIN),
    new Prefix("/erase", ADMIN, ADMIN),
    new Prefix("/faults", ADMIN, ADMIN),
    new Prefix("/frames", ADMIN, ADMIN),
    new Prefix("/kept", ADMIN, ADMIN),
    new Prefix("/replicate", ADMIN, ADMIN),
    new Prefix("/nodes/", DASHBOARD, DASHBOARD),
    new Prefix("/pages/", DASHBOARD, OTHER),
    new Prefix("/api", DASHBOARD, OTHER),
    new Prefix("/openapi.yml", DASHBOARD, OTHER),
    new Prefix("/?", DASHBOARD, APPEND)
  };

  /** False if requests wait on purpose, or if their time says nothing about clients. */
  final boolean isTimed;

  final String label = name().toLowerCase(Locale.ROOT).replace('_', '-');

  Route(boolean isTimed) {
    this.isTimed = isTimed;
  }

  /** Returns the route of a request, without allocating. */
  public static Route of(HttpRequest request) {
    String target = request.uri();
    // a whole URL, as for a proxy, has its path after the host
    int path = target.startsWith("/") ? 0 : target.indexOf('/', target.indexOf("//") + 2);
    boolean reads =
        request.method().equals(HttpMethod.GET) || request.method().equals(HttpMethod.HEAD);
    if (path >= 0 && path == target.length() - 1) {
      return reads ? DASHBOARD : APPEND;
    }
    for (Prefix prefix : PREFIXES) {
      if (target.startsWith(prefix.path, path)) {
        return reads ? ofRead(prefix.reading, request) : prefix.writing;
      }
    }
    return OTHER;
  }

  private static Route ofRead(Route route, HttpRequest request) {
    String target = request.uri();
    if (route == STREAM_READ) {
      return hasParameter(target, "live=") ? FOLLOW : route;
    } else if (route != READ) {
      return route;
    } else if (target.contains("/receipt")) {
      return RECEIPT;
    }
    return (hasParameter(target, "wait=") && !hasParameter(target, "wait=0"))
            || request
                .headers()
                .get(HttpHeaderNames.ACCEPT, "")
                .contains(MediaType.TEXT_EVENT_STREAM)
        ? FOLLOW
        : route;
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
