package io.replog.client;

import org.jspecify.annotations.Nullable;

/**
 * Notices that the log has lost a writer's committed messages, as after a restore to an earlier
 * point. A {@link Producer} has its own check; this class also serves a writer that calls {@link
 * ReplogClient#append} in a loop. It reads the log only after a change of master. For one thread.
 */
public final class HoleCheck {
  private final Retries retries;
  private @Nullable Appended committed;
  private long checkedEpoch;

  private static final class Hole extends Exception {}

  public HoleCheck(ReplogClient client, Failover failover) {
    this(new Retries(client, failover));
  }

  HoleCheck(Retries retries) {
    this.retries = retries;
  }

  /**
   * Checks the result of the writer's next append.
   *
   * @throws LostAnswerException if the log has this append, but lacks an earlier one or cannot tell
   */
  public void check(Appended next) throws LostAnswerException {
    if (committed != null && isLost(committed, next)) {
      throw hole(
          committed.lastSequence(),
          "the entries %s to %s were appended after this hole"
              .formatted(next.firstSequence(), next.lastSequence()),
          true);
    }
    if (next.committed()) {
      committed = next;
    }
    checkedEpoch = next.epoch();
  }

  /**
   * Returns the failure for the next append if a node's log has lost the writer's messages, or
   * null. A node that does not tell leaves the question to {@link #check}.
   */
  @Nullable LostAnswerException holeAt(Transport node, boolean isInDoubt) throws ClientException {
    Appended earlier = committed;
    if (earlier == null) {
      return null;
    }
    try {
      ClusterView view = node.get("/cluster", ClusterView::of);
      Long epoch = view.epoch();
      if (epoch == null || epoch == checkedEpoch) {
        return null;
      }
      String path =
          "/messages?from=%s&limit=1&concern=linearizable&show=entries"
              .formatted(earlier.lastSequence());
      try (RecordStream records = RecordStream.lines(node, path)) {
        LogRecord entry = records.nextLine();
        if (entry != null && entry.epoch() <= earlier.epoch()) {
          return null;
        }
      }
    } catch (ProblemException | BadAnswerException | LostAnswerException unknown) {
      return null;
    }
    return hole(
        earlier.lastSequence(),
        isInDoubt
            ? "the next batch got no answer, and was not repeated"
            : "the next batch was not appended",
        isInDoubt);
  }

  static LostAnswerException hole(long lostSequence, String consequence, boolean mayBeStored) {
    return failure(
        ("the log has lost confirmed messages, up to the one that had the sequence %s, as after a"
                + " restore; %s")
            .formatted(lostSequence, consequence),
        new Hole(),
        mayBeStored);
  }

  /** Returns whether a failure, also a producer's, reports a hole. No repetition can fill it. */
  public static boolean isHole(ClientException failure) {
    return failure.getCause() instanceof Hole;
  }

  private boolean isLost(Appended earlier, Appended next) throws LostAnswerException {
    if (!next.replayed() && next.firstSequence() <= earlier.lastSequence()) {
      return true;
    }
    if (next.epoch() == checkedEpoch) {
      return false;
    }
    String path =
        "/messages?from=%1$s&atLeast=%1$s&limit=1&concern=majority&show=entries"
            .formatted(earlier.lastSequence());
    try {
      return retries.send(
          Retries.Kind.READ,
          node -> {
            try (RecordStream records = RecordStream.lines(node, path)) {
              LogRecord entry = records.nextLine();
              return entry == null || entry.epoch() > earlier.epoch();
            }
          });
    } catch (ClientException e) {
      if (e.status() == 410) {
        return false; // retention has passed that place, so no reader meets a hole there
      }
      throw failure(
          "entry %d is appended, but the new master has not confirmed the earlier ones: %s"
              .formatted(next.lastSequence(), e.getMessage()),
          e,
          true);
    }
  }

  private static LostAnswerException failure(String text, Exception cause, boolean mayBeStored) {
    LostAnswerException failure = new LostAnswerException(text, cause);
    failure.setFinal(mayBeStored);
    return failure;
  }
}
