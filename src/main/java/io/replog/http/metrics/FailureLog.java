package io.replog.http.metrics;

import io.replog.http.response.ClientConnection;
import io.replog.http.route.Label;
import io.replog.trust.Caller;
import io.replog.trust.Scope;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs why clients lack a permission, get a 5xx, or are evicted. Each cause gets one line in ten
 * seconds, so clients can neither fill the disk nor hide another cause. A line has neither the path
 * nor the token. It quotes the response's detail, which can name a stream, a token's prefix or a
 * page's origin. Thread-safe.
 */
final class FailureLog {
  private static final Logger LOG = LoggerFactory.getLogger(FailureLog.class);
  private static final long INTERVAL_NANOS = Duration.ofSeconds(10).toNanos();

  private static final class Cause {
    long total;
    long loggedNanos;
  }

  private final Map<String, Cause> causes = new HashMap<>();
  private final LongSupplier nanoClock;

  FailureLog(LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
  }

  void onFailure(Label route, Failure failure, ClientConnection client) {
    if (failure.status() < 500 && !lacksPermission(failure, client.caller())) {
      return;
    }
    long total = count(failure.status() + failure.problem());
    if (total > 0) {
      LOG.warn(
          "a request failed route={} status={} problem={} token={} from={} total={} why={}",
          route.text(),
          failure.status(),
          failure.problem().isEmpty() ? "-" : failure.problem(),
          token(client),
          client.channel().remoteAddress(),
          total,
          failure.quotedDetail());
    }
  }

  void onEviction(Label route, ClientConnection client) {
    long total = count("eviction");
    if (total > 0) {
      LOG.warn(
          "evicted a connection at replog.limits.connections route={} token={} from={} total={}",
          route.text(),
          token(client),
          client.channel().remoteAddress(),
          total);
    }
  }

  /** A producer gets 401 in place of 403. Credentials that are not valid have their own line. */
  private static boolean lacksPermission(Failure failure, Caller caller) {
    return failure.status() == 403
        || (failure.status() == 401
            && (caller.role() != null || caller.scope() instanceof Scope.Signed));
  }

  /** Returns how often the cause has occurred if a line is due, and otherwise 0. */
  private synchronized long count(String name) {
    Cause cause = causes.computeIfAbsent(name, _ -> new Cause());
    long now = nanoClock.getAsLong();
    if (cause.total++ > 0 && now - cause.loggedNanos < INTERVAL_NANOS) {
      return 0;
    }
    cause.loggedNanos = now;
    return cause.total;
  }

  private static String token(ClientConnection client) {
    return Objects.requireNonNullElse(client.caller().token(), "-");
  }
}
