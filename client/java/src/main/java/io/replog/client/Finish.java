package io.replog.client;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** What {@link Claim#finish} has done for one attempt at a job. */
final class Finish {
  /** Bound on the thread of a handler. */
  static final ScopedValue<Finish> OF_HANDLER = ScopedValue.newInstance();

  private final Retries retries;
  private final String reader;
  private final Claim claim;
  private volatile boolean isSentOrDone;
  private boolean isInDoubt;

  private @Nullable CommitRefusedException conflict;

  Finish(Retries retries, String reader, Claim claim) {
    this.retries = retries;
    this.reader = reader;
    this.claim = claim;
  }

  static List<String> commit(Claim claim, List<Write> effects) throws ClientException {
    if (!OF_HANDLER.isBound() || !OF_HANDLER.get().claim.equals(claim)) {
      throw new IllegalStateException("only its handler's thread can finish a job");
    }
    Finish own = OF_HANDLER.get();
    return own.retries
        .spans()
        .call("finish", claim.stream(), traceparent -> own.commit(effects, traceparent));
  }

  /** Returns whether the end of the lease is, or may be, the handler's own doing. */
  boolean isSentOrDone() {
    return isSentOrDone;
  }

  /** Returns whether a call has had an unknown outcome, so that only another one may finish. */
  boolean isInDoubt() {
    return isInDoubt && !isSentOrDone;
  }

  /** Returns the error which says that the job was no longer this worker's, or null. */
  @Nullable CommitRefusedException conflict() {
    return conflict;
  }

  private List<String> commit(List<Write> effects, @Nullable String traceparent)
      throws ClientException {
    if (isSentOrDone) {
      throw new IllegalStateException("the job is finished already");
    }
    List<Write> writes = new ArrayList<>(List.copyOf(effects));
    writes.add(Write.position(claim.stream(), reader, claim.from(), claim.page().nextOffset()));
    isSentOrDone = true;
    try {
      return Commit.finish(retries, writes, traceparent).subList(0, effects.size());
    } catch (ClientException e) {
      isInDoubt |= e.isOutcomeUnknown();
      if (isInDoubt && hasLostPosition(e.isOutcomeUnknown() ? e.getCause() : e, effects.size())) {
        // after a lost response, this worker or its successor has finished the job
        return effects.stream().map(Write::safeOffset).toList();
      }
      isSentOrDone = false;
      conflict = hasLostPosition(e, effects.size()) ? (CommitRefusedException) e : null;
      if (conflict != null) {
        conflict.setJobLost();
      }
      throw e;
    } catch (RuntimeException | Error e) {
      isInDoubt = true; // a position would end the job without its writes
      isSentOrDone = false;
      throw e;
    }
  }

  private static boolean hasLostPosition(@Nullable Throwable failure, int index) {
    Problem problem =
        failure instanceof CommitRefusedException refused ? refused.failures().get(index) : null;
    return problem != null && NamedStream.isConflict(new ProblemException(problem));
  }
}
