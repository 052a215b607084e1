package io.replog.it.upgrades;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.replog.client.NamedStream;
import io.replog.client.ReplogClient;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;

/** A user's program. {@link StreamsUpgradeIT} loads it with the released Java client. */
public record ReleasedStreamClient(URI url) implements Callable<List<String>> {
  private static final String JSON = "application/json";

  /** Returns what the client has seen. */
  @Override
  public List<String> call() throws Exception {
    try (ReplogClient client = new ReplogClient(url)) {
      List<String> seen = new ArrayList<>();
      NamedStream stream = client.stream("java/caf\u00e9 1+1");
      stream.create(JSON);
      stream.appendAt(stream.append(JSON, "1".getBytes(UTF_8)), JSON, "2".getBytes(UTF_8));
      try (var producer = stream.producer(JSON)) {
        producer.send("3".getBytes(UTF_8)).get();
      }
      String end = stream.closeStream();
      stream.readLast(1, page -> seen.add("last " + page.text()));
      stream.work("worker", page -> seen.add("worked " + page.text()));
      seen.add("stored " + stream.position("worker").equals(end));
      seen.add("closed " + stream.metadata().closed());
      stream.delete();

      StringBuilder large = new StringBuilder();
      client.stream("large").read(NamedStream.BEGINNING, page -> large.append(page.text()));
      seen.add("large " + large.length());
      return seen;
    }
  }
}
