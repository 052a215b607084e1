package io.replog.http.read;

import io.replog.core.stream.StreamName;
import io.replog.core.stream.StreamRow;
import io.replog.http.problem.Problem;
import io.replog.http.problem.Problem.Kind;
import io.replog.http.problem.ProblemException;
import io.replog.node.read.Doubt;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** The responses to a read that a node cannot confirm, or whose stream is not there. */
public final class Doubts {
  /** Pause before a read without confirmation tries again. */
  public static final Duration RETRY_PAUSE = Duration.ofMillis(100);

  private Doubts() {}

  /** Returns the response in place of "no more data". */
  public static Problem problem(Doubt doubt) {
    return switch (doubt) {
      case Doubt.Late() ->
          new Problem(
              Kind.BEHIND, "this node could not confirm in time that its streams are current");
      case Doubt.Diverged() ->
          withoutMaster(
              "its log has diverged, since it has committed entries that the master lacks");
      case Doubt.NoMaster() -> withoutMaster("it knows of no active master");
      case Doubt.CallFailed(int status) ->
          withoutMaster("its request to the master has ended with status " + status);
      case Doubt.NoQuorum(int needed, int available) -> Problem.noQuorum(needed, available);
      case Doubt.Importing() ->
          new Problem(
              Kind.BEHIND,
              "the streams are incomplete until 'replog import' has finished; if it has stopped,"
                  + " repeat that command");
      case Doubt.Overloaded() -> new Problem(Kind.OVERLOADED, "too many reads wait for a quorum");
    };
  }

  /** Returns the response in place of data whose read would not prolong the stream's life. */
  public static Problem notRenewed() {
    return new Problem(
        Kind.NOT_ACTIVE,
        "this node reaches no master with a quorum, so it cannot renew the stream's TTL; try"
            + " another node");
  }

  /**
   * Returns the row of a confirmed view.
   *
   * @throws ProblemException 404, or 410 for a deleted source of forks
   */
  public static StreamRow existing(@Nullable StreamRow row, String name) {
    if (row == null) {
      throw new ProblemException(Problem.notFound("there is no stream " + StreamName.toPath(name)));
    } else if (row.gone()) {
      throw new ProblemException(
          new Problem(Kind.GONE, "the stream " + StreamName.toPath(name) + " is deleted"));
    }
    return row;
  }

  private static Problem withoutMaster(String why) {
    return new Problem(
        Kind.NOT_ACTIVE, "this node cannot confirm that its streams are current: " + why);
  }
}
