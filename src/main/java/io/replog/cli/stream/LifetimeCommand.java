package io.replog.cli.stream;

import io.replog.client.ClientException;
import io.replog.client.Lifetime;
import io.replog.client.NamedStream;
import io.replog.config.Spelling;
import java.time.Duration;
import java.time.Instant;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code replog stream lifetime}. */
@Command(name = "lifetime", description = "Prints when a stream expires, or changes that.")
final class LifetimeCommand extends OneStreamCommand {
  @Option(
      names = "--ttl",
      paramLabel = "TIME",
      description = "Delete the stream when nobody has used it for this long, such as 7d.")
  private @Nullable String ttl;

  @Option(
      names = "--expires-at",
      paramLabel = "TIME",
      description = "Delete the stream at this time: " + Spelling.TIME + ".")
  private @Nullable String expiresAt;

  @Option(names = "--keep", description = "Keep the stream until somebody deletes it.")
  private boolean keeps;

  @Override
  void run(NamedStream stream) throws ClientException {
    if (Stream.of(ttl != null, expiresAt != null, keeps).filter(given -> given).count() > 1) {
      throw usageError("give only one of --ttl, --expires-at and --keep");
    }
    if (ttl != null) {
      stream.setLifetime(Lifetime.ofTtl(StreamCommand.TTL.require("--ttl", ttl)));
    } else if (expiresAt != null) {
      stream.setLifetime(Lifetime.until(futureTime(expiresAt)));
    } else if (keeps) {
      stream.setLifetime(Lifetime.UNLIMITED);
    } else {
      escapingOut().println(text(stream.info().lifetime()));
    }
  }

  /** A time in the past would delete the stream at once, so it counts as a typing error. */
  private Instant futureTime(String text) {
    Instant time =
        Spelling.time(text)
            .orElseThrow(
                () -> usageError("--expires-at is '" + text + "'; it must be " + Spelling.TIME));
    if (time.isBefore(Instant.now())) {
      throw usageError(
          "--expires-at is " + time + ", which has passed; 'replog stream delete' deletes at once");
    }
    return time;
  }

  static String text(Lifetime lifetime) {
    Duration unused = lifetime.ttl();
    if (unused != null) {
      return "expires " + unused.toSeconds() + " s after its last use";
    }
    return lifetime.expiresAt() == null ? "never expires" : "expires at " + lifetime.expiresAt();
  }
}
