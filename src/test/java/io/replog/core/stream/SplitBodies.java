package io.replog.core.stream;

import io.replog.Records;
import java.nio.ByteBuffer;
import java.util.List;

/** Gives short bodies the parts that only long ones have, for the simulator. */
public final class SplitBodies {
  private SplitBodies() {}

  public static StreamRequest split(StreamRequest request) {
    if (request.action() instanceof StreamRequest.Append append
        && append.body().length() > 3
        && append.body().length() % 2 == 0
        && !append.body().isBase64()) {
      ByteBuffer all = append.body().parts().getFirst().slice();
      var body = new StreamBody(List.of(all.slice(0, 2), all.slice(2, all.limit() - 2)), false);
      return Records.with(request, "action", Records.with(append, "body", body));
    }
    return request;
  }
}
