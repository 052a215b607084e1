package io.replog.node.master;

import io.replog.core.AppendOutcome;
import io.replog.core.AppendRequest;
import io.replog.core.Deduplicator.Earlier;
import io.replog.core.Refusal;
import io.replog.core.WriteConcern;
import io.replog.core.stream.StreamEntry;
import io.replog.node.membership.MasterContext;
import io.replog.node.stream.StreamImport;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether an {@link ActiveMaster} accepts an append. All checks run before the append gets
 * a sequence, so a rejected append never uses one up.
 *
 * <p>On the node's thread only.
 */
final class Admission {
  /** The result of the checks. */
  sealed interface Decision {
    /** The master answers {@code outcome} and appends nothing. */
    record Rejected(AppendOutcome outcome) implements Decision {}

    /**
     * The log has this append already. The master answers once the earlier one meets the write
     * concern of this request.
     */
    record Duplicate(Earlier earlier) implements Decision {}

    /** The append gets the next sequence. */
    record Admitted() implements Decision {}
  }

  private final MasterContext context;
  private final Availability availability;
  private final Appends appends;
  private final Supplier<@Nullable Refusal> fence;

  /**
   * @param fence returns why the master takes no caps and floors now
   */
  Admission(
      MasterContext context,
      Availability availability,
      Appends appends,
      Supplier<@Nullable Refusal> fence) {
    this.fence = fence;
    this.context = context;
    this.availability = availability;
    this.appends = appends;
  }

  /**
   * Runs all checks. A duplicate of an earlier append is found before the check of availability: a
   * read-only master still answers it.
   *
   * @param keepFrom the nodes may have trimmed the entries below this sequence
   */
  Decision check(AppendRequest request, long keepFrom) {
    Refusal refusal = checkSatisfiable(request);
    if (refusal == null) {
      refusal = checkOverload();
    }
    boolean isImport = StreamEntry.KEY.equals(request.key());
    if (refusal == null && isImport) {
      refusal = StreamImport.check(request, context.config().streams().enabled());
      if (refusal == null && request.payloads().stream().anyMatch(StreamEntry::needsFence)) {
        refusal = fence.get();
      }
    }
    if (refusal != null) {
      return reject(refusal);
    }
    if (!request.keys().isEmpty()) {
      return checkKeys(request, keepFrom);
    }
    Decision duplicate = isImport ? null : appends.findDuplicate(request, keepFrom);
    if (duplicate != null) {
      return duplicate;
    }
    refusal = checkAvailable(request);
    return refusal == null ? new Decision.Admitted() : reject(refusal);
  }

  static Decision reject(Refusal refusal) {
    return new Decision.Rejected(new AppendOutcome.Refused(refusal));
  }

  /**
   * Admits an import's batch only if all its keys are free. The master never replays such a batch,
   * because a takeover may have kept only its first frames. A repetition fails at its expected
   * sequence instead, so that check takes precedence over the keys.
   */
  private Decision checkKeys(AppendRequest request, long keepFrom) {
    if (context.config().deduplicateByContent()) {
      return reject(new Refusal.BadImport("a batch with \"keys\" needs deduplication=key"));
    }
    Set<String> seen = new HashSet<>();
    List<Integer> reused = new ArrayList<>();
    int index = 0;
    for (AppendRequest part : request.parts()) {
      if (part.key() != null) {
        Decision known = appends.findDuplicate(part, keepFrom);
        if (known instanceof Decision.Rejected(AppendOutcome.Refused(Refusal.NotActive _))) {
          return known;
        }
        if (!seen.add(part.key()) || known != null) {
          reused.add(index);
        }
      }
      index += part.payloads().size();
    }
    Refusal refusal = checkAvailable(request);
    if (refusal != null) {
      return reject(refusal);
    }
    return reused.isEmpty() ? new Decision.Admitted() : reject(new Refusal.KeysReused(reused));
  }

  /** Refuses a write concern that can never be met. */
  private @Nullable Refusal checkSatisfiable(AppendRequest request) {
    Integer declared =
        request.concern() instanceof WriteConcern.Copies ? context.declaredCopies() : null;
    String missing = context.keys().missing();
    return switch (request.concern()) {
      case WriteConcern.Copies(int count) when declared != null && count > declared ->
          new Refusal.TooManyCopies(count, declared);
      case WriteConcern.Certified() when missing != null -> new Refusal.NoEvidence(missing);
      default -> null;
    };
  }

  /** Refuses if the maximum number of appends waits already. Duplicates wait too. */
  private @Nullable Refusal checkOverload() {
    int limit = context.config().appends().maxWaiting();
    return appends.waiting() >= limit ? new Refusal.Overloaded(limit) : null;
  }

  /** Refuses while the master is read-only, or if the client expects another sequence. */
  private @Nullable Refusal checkAvailable(AppendRequest request) {
    Refusal unavailable = availability.refusal(request.frameBytes());
    if (unavailable != null) {
      return unavailable;
    }
    Long expected = request.expectedSequence();
    if (expected != null && expected != appends.nextSequence()) {
      return new Refusal.SequenceMismatch(expected, appends.nextSequence());
    }
    return null;
  }
}
