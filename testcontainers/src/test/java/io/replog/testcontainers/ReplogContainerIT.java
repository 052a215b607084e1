package io.replog.testcontainers;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import org.junit.jupiter.api.Test;
import org.testcontainers.utility.DockerImageName;

class ReplogContainerIT {
  private static final String IMAGE = System.getProperty("replog.image", "replog:0.14.0");

  @Test
  void allCopiesHaveAMessageAfterTheStart() throws Exception {
    try (ReplogContainer replog = new ReplogContainer(DockerImageName.parse(IMAGE));
        HttpClient client = HttpClient.newHttpClient()) {
      replog.start();
      HttpRequest append =
          HttpRequest.newBuilder(replog.url().resolve("/messages?w=all"))
              .header("Content-Type", "text/plain")
              .POST(BodyPublishers.ofString("hello"))
              .build();
      assertEquals(201, client.send(append, BodyHandlers.ofString()).statusCode());
    }
  }
}
