package io.replog.http.forward;

import io.netty.handler.codec.http.DefaultHttpHeaders;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpMethod;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What {@link Forwarder} sends to the active master for a client.
 *
 * @param target the path and the query, percent-encoded
 * @param headers only those that the route reads, and never the client's token
 * @param timeout how long the client lets the master wait, null for no limit
 * @param isAppend whether the request writes to the log
 */
@SuppressWarnings("ArrayRecordComponent") // never compared
public record ForwardedRequest(
    HttpMethod method,
    String target,
    HttpHeaders headers,
    byte[] body,
    @Nullable Duration timeout,
    boolean isAppend) {
  private static final int MAX_HEADERS = 16;
  private static final int MAX_HEAD_LENGTH = 2048;

  /** Returns a copy of the named headers of a client. */
  public static HttpHeaders select(io.micronaut.http.HttpHeaders given, List<String> names) {
    HttpHeaders selected = new DefaultHttpHeaders();
    names.forEach(name -> selected.add(name, given.getAll(name)));
    return selected;
  }

  /**
   * Returns whether the query and the headers are far below the master's limits. The master would
   * close the connection otherwise.
   */
  public boolean hasShortHead() {
    int query = target.contains("?") ? target.length() - target.indexOf('?') : 0;
    int values = headers.entries().stream().mapToInt(header -> header.getValue().length()).sum();
    return headers.size() <= MAX_HEADERS && query + values <= MAX_HEAD_LENGTH;
  }
}
