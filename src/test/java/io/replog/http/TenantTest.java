package io.replog.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.replog.core.AppendRequest;
import io.replog.http.access.AccessSettings;
import io.replog.http.response.ClientConnection;
import io.replog.http.tenant.Tenant;
import io.replog.trust.MutualTls;
import io.replog.trust.TestIdentities;
import io.replog.trust.Tokens;
import java.io.IOException;
import java.net.Socket;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests to which tenant the server charges a connection. */
@Timeout(60)
class TenantTest {
  private static final String TOKEN = "a-token-for-appending";
  private static final String AUTHORIZATION = "Authorization: Bearer " + TOKEN + "\r\n";
  private static final String ANONYMOUS_READ = "GET /cluster HTTP/1.1\r\nHost: localhost\r\n\r\n";

  private final MutualTls tls = TestIdentities.tls("ours");
  private final Tokens tokens =
      Tokens.parse("web append " + TOKEN + "\nviewer read a-token-for-reading");

  @AutoClose
  private final Api api = Api.guarded(new AccessSettings(() -> tokens, tls, false, false));

  private Tenant tenant() {
    return new ClientConnection(api.newestConnection()).tenant();
  }

  private void sendWaitingAppend(Socket socket, String headers) throws IOException {
    api.node.answers = false;
    String append =
        "POST /messages HTTP/1.1\r\nHost: localhost:%d\r\nContent-Type: text/plain\r\n"
            .formatted(socket.getPort());
    socket
        .getOutputStream()
        .write((append + headers + "Content-Length: 1\r\n\r\na").getBytes(UTF_8));
    await().until(() -> api.node.waiting() == 1);
  }

  /** A proxy sends the requests of several clients over one connection. */
  @Test
  void aRequestWithoutATokenIsNotChargedToAnEarlierToken() throws IOException {
    try (Socket proxy = api.connect()) {
      sendWaitingAppend(proxy, AUTHORIZATION);
      api.node.answerWaiters(api.node.append("a"));
      assertThat(proxy.getInputStream().read()).isEqualTo('H');

      proxy.getOutputStream().write(ANONYMOUS_READ.getBytes(UTF_8));

      await().until(() -> tenant().equals(Tenant.Unauthenticated.ANONYMOUS));
    }
  }

  @Test
  void anAppendIsNotChargedToTheTokenOfALaterRequest() throws IOException {
    String head = "POST /messages HTTP/1.1\r\nHost: localhost\r\nContent-Type: text/plain\r\n";
    String append = head + AUTHORIZATION + "Content-Length: 1\r\n\r\na";
    String read =
        ANONYMOUS_READ.replace("Host:", "Authorization: Bearer a-token-for-reading\r\nHost:");
    try (Socket client = api.connect()) {
      client.getOutputStream().write((append + append + read).getBytes(UTF_8));

      await().until(() -> api.node.appends.size() == 2);
      assertThat(api.node.appends).extracting(AppendRequest::token).containsOnly("web");
    }
  }

  @Test
  void theIndexNamesTheNodeOnlyToAClientWithAToken() {
    assertThat(api.get("/").body()).contains("/messages").doesNotContain("MASTER");
    assertThat(api.get("/", "Authorization", "Bearer " + TOKEN).body()).contains("(MASTER)");
  }

  @Test
  void aClientCannotNameItsTenant() throws IOException {
    try (Socket client = api.connect()) {
      sendWaitingAppend(client, AUTHORIZATION + Tenant.HEADER + ": another\r\n");
      assertThat(tenant()).isEqualTo(new Tenant.Client("web"));
    }
  }

  @Test
  void aForwardedRequestIsChargedToItsClientUntilTheResponse() throws IOException {
    try (Socket standby =
        tls.context().getSocketFactory().createSocket(api.connect(), "localhost", 0, true)) {
      sendWaitingAppend(standby, "Replog-On-Behalf-Of: append\r\n" + Tenant.HEADER + ": web\r\n");
      assertThat(tenant()).isEqualTo(new Tenant.Client("web"));

      api.node.answerWaiters(api.node.append("a"));

      await().until(() -> tenant().equals(new Tenant.Nodes()));
    }
  }
}
