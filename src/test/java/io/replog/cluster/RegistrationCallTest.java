package io.replog.cluster;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.micronaut.http.HttpStatus;
import io.micronaut.http.client.HttpClient;
import io.micronaut.http.client.exceptions.ContentLengthExceededException;
import io.micronaut.test.extensions.junit5.annotation.MicronautTest;
import jakarta.inject.Inject;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A hostile listener at the master's address answers a registration. */
@MicronautTest(startApplication = false)
@Timeout(60)
class RegistrationCallTest {
  @Inject HttpClient http;
  @AutoClose private Socket connection;
  private CompletableFuture<HttpStatus> status;

  @BeforeEach
  void receiveRegistration() throws IOException {
    var call = new RegistrationCall(http, null);
    try (var listener = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      listener.setSoTimeout(20_000);
      URI url = URI.create("http://127.0.0.1:" + listener.getLocalPort());
      status =
          CompletableFuture.supplyAsync(
              () -> call.post(url, new SelfRegistration.Registration("s", "http://s")));
      connection = listener.accept();
    }
    connection.setSoTimeout(20_000);
    while (connection.getInputStream().readNBytes(1)[0] != '}') {
      // the request continues
    }
  }

  private void respond(String head, String body) throws IOException {
    String response =
        "HTTP/1.1 %s\r\nContent-Length: %d\r\n\r\n%s".formatted(head, body.length(), body);
    connection.getOutputStream().write(response.getBytes(US_ASCII));
  }

  /** A pooled connection would outlive the secret with which the listener has authenticated. */
  @Test
  void theSecondaryClosesTheConnection() throws IOException {
    respond("200 OK\r\nConnection: keep-alive", "{}");

    assertThat(status.join().getCode()).isEqualTo(200);
    assertThat(connection.getInputStream().read()).isEqualTo(-1);
  }

  @Test
  void theSecondaryRejectsALongResponse() throws IOException {
    respond("409 Conflict", " ".repeat(70_000));

    assertThatThrownBy(status::join).hasCauseInstanceOf(ContentLengthExceededException.class);
  }

  @Test
  void theSecondaryFollowsNoRedirect() throws IOException {
    respond("307 Temporary Redirect\r\nLocation: http://127.0.0.1:1/", "");

    assertThat(status.join().getCode()).isEqualTo(307);
  }

  @Test
  void theSecondaryDecompressesNoResponse() throws IOException {
    respond("200 OK\r\nContent-Encoding: gzip", "these bytes would fail the decompression");

    assertThat(status.join().getCode()).isEqualTo(200);
  }
}
