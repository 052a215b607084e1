package io.replog.http.request;

import io.micronaut.http.MutableHttpResponse;
import io.replog.core.stream.Caps;
import java.util.List;

/** The headers that name a stream's caps. Responses echo them. */
public final class CapHeaders {
  public static final String APPENDS = "Replog-Max-Appends";
  public static final String BYTES = "Replog-Max-Bytes";
  public static final String AGE = "Replog-Max-Age";
  public static final List<String> ALL = List.of(APPENDS, BYTES, AGE);

  private CapHeaders() {}

  public static MutableHttpResponse<?> echo(Caps caps, MutableHttpResponse<?> response) {
    long[] values = {caps.appends(), caps.bytes(), caps.seconds()};
    for (int i = 0; i < values.length; i++) {
      if (values[i] > 0) {
        response.header(ALL.get(i), Long.toString(values[i]));
      }
    }
    return response;
  }
}
