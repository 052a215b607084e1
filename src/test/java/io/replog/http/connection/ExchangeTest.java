package io.replog.http.connection;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.handler.codec.http.DefaultHttpRequest;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpVersion;
import org.junit.jupiter.api.Test;

class ExchangeTest {
  /** A pipelined append could otherwise overtake the long append. */
  @Test
  void aLongAppendCannotPoseAsAReplicationStream() {
    var request = new DefaultHttpRequest(HttpVersion.HTTP_1_1, HttpMethod.POST, "/messages");
    request.headers().set("Content-Type", "application/vnd.replog.stream+json");
    request.headers().set("Transfer-Encoding", "chunked");

    assertThat(Exchange.ofFramework(request)).isSameAs(Exchange.LONG_REQUEST);
  }
}
