package io.replog.it.streams;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.replog.client.NamedStream;
import io.replog.client.ReplogClient;
import java.net.URI;
import java.util.concurrent.Callable;

/** A user's program. {@link RecentAppendsIT} loads it with the released Java client. */
public record ReleasedRepeater(URI url) implements Callable<String> {
  private static final String JSON = "application/json";

  @Override
  public String call() throws Exception {
    try (ReplogClient client = new ReplogClient(url);
        var producer = client.stream("s").producer(JSON)) {
      producer.send("\"first\"".getBytes(UTF_8)).get();
      producer.send("\"next\"".getBytes(UTF_8)).get();
      var keyed = NamedStream.AppendOptions.NONE.withKey("order-7");
      return client.stream("s").appendWith(keyed, JSON, "\"keyed\"".getBytes(UTF_8));
    }
  }
}
