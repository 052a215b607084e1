package io.replog.it.upgrades;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.replog.client.Claim;
import io.replog.client.NamedStream;
import io.replog.client.ReplogClient;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;

/** A user's program. {@link CompactedUpgradeIT} loads it with the released Java client. */
public record ReleasedPoolClient(URI url) implements Callable<List<String>> {
  private static final String JSON = "application/json";

  /** Returns what the client has seen. */
  @Override
  public List<String> call() throws Exception {
    try (ReplogClient client = new ReplogClient(url)) {
      NamedStream stream = client.stream("pool/1");
      stream.create(JSON, new NamedStream.Caps(3L, null, null));
      List<String> ends = new ArrayList<>();
      for (String value : List.of("1", "2", "3", "4")) {
        ends.add(stream.append(JSON, value.getBytes(UTF_8)));
      }
      List<String> seen = new ArrayList<>();
      stream.read(NamedStream.BEGINNING, page -> seen.add("capped " + page.text()));
      stream.cut(ends.get(1));
      client.work(
          "worker",
          "pool/",
          Claim.Options.DEFAULT.withLease(Duration.ofSeconds(1)),
          claim -> {
            if (claim.attempt() == 1) {
              return Claim.Result.FAILED;
            }
            seen.add("worked " + claim.page().text() + " after " + claim.skipped());
            return Claim.Result.DONE_AND_STOP;
          });
      seen.add("stored " + (ends.indexOf(stream.position("worker")) + 1));
      seen.add("erased " + (client.erasure().erasedBefore() > 0));
      seen.add("kept " + (client.keptFiles() != null));
      return seen;
    }
  }
}
