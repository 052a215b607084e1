package io.replog.sim;

import io.replog.core.stream.Offset;
import io.replog.core.stream.StreamRow;
import io.replog.node.claim.Claim;
import java.util.HashMap;
import java.util.Map;

/** Checks the pages that workers get against what workers have done, without the master's state. */
final class ClaimInvariants {
  /** A reader in a stream. A stream that is created again has another id. */
  record Reading(String reader, String name, int id) {}

  private record Term(Reading key, long position, String master, long epoch) {}

  private record Running(long deadlineNanos, int attempt) {}

  private final Map<Reading, Long> handled = new HashMap<>();
  private final Map<Reading, Long> acknowledged = new HashMap<>();
  private final Map<Term, Running> leases = new HashMap<>();

  /** Returns the positions whose 204 has arrived, for a claim that begins now. */
  Map<Reading, Long> acknowledged() {
    return Map.copyOf(acknowledged);
  }

  void handled(Reading key, Offset next) {
    handled.merge(key, next.n(), Math::max);
  }

  void stored(Reading key, Offset next) {
    acknowledged.merge(key, next.n(), Math::max);
  }

  boolean hasHandled(String reader, StreamRow row) {
    return handled.getOrDefault(new Reading(reader, row.name(), row.id()), 0L) == row.end().n();
  }

  void leased(
      SimNode master,
      Claim claim,
      Reading key,
      Offset from,
      int attempt,
      Map<Reading, Long> before) {
    String page = "%s leases %s from %s".formatted(master.id(), key, from);
    StreamRow row = master.node().streams().row(key.name());
    if (!key.name().startsWith(claim.prefix())
        || row == null
        || row.id() != key.id()
        || !row.position(key.reader()).equals(from)
        || from.n() > handled.getOrDefault(key, 0L)
        || from.n() >= row.end().n()) {
      throw new Violation("C2", page + " for " + claim.prefix() + ", but has " + row);
    }
    if (from.n() < before.getOrDefault(key, 0L)) {
      throw new Violation("C4", page + ", after the 204 for " + before.get(key));
    }
    long now = master.loop().nanoTime();
    Term term = new Term(key, from.n(), master.id(), master.activeEpoch());
    Running earlier = leases.put(term, new Running(now + claim.lease().toNanos(), attempt));
    if (term.epoch() > 0
        && earlier != null
        && (now < earlier.deadlineNanos() || attempt != earlier.attempt() + 1)) {
      throw new Violation(
          "C3", page + " as attempt " + attempt + " at " + now + ", after " + earlier);
    }
  }
}
