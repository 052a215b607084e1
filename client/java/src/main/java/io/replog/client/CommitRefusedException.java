package io.replog.client;

import static java.util.Objects.requireNonNullElse;

import java.util.Collections;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The master has stored nothing of a commit. {@link #problem} is that of the first failed write.
 */
public final class CommitRefusedException extends ProblemException {
  private final transient SortedMap<Integer, Problem> failures;
  private boolean isJobLost;

  private CommitRefusedException(SortedMap<Integer, Problem> failures) {
    super(
        "The commit has failed at its writes " + failures.keySet(),
        failures.firstEntry().getValue());
    this.failures = Collections.unmodifiableSortedMap(failures);
  }

  /** Returns the error of a problem document, which may or may not concern a commit. */
  static ProblemException orPlain(Json document, Problem problem) {
    SortedMap<Integer, Problem> failures = new TreeMap<>();
    for (Json write : document.objects("failed")) {
      failures.put(
          (int) write.number("index", 0),
          Problem.of(
              requireNonNullElse(write.object("problem"), document),
              (int) write.number("status", problem.status())));
    }
    return failures.isEmpty()
        ? new ProblemException(problem)
        : new CommitRefusedException(failures);
  }

  /** Returns the problem of each failed write, by its index in the commit. */
  public SortedMap<Integer, Problem> failures() {
    return failures;
  }

  /**
   * Returns whether {@link Claim#finish} has failed because the job is no longer this worker's:
   * another worker has finished it, or its stream was deleted.
   */
  public boolean isJobLost() {
    return isJobLost;
  }

  /**
   * Returns whether the first failed write has not found its {@code at} or {@code from}. It is
   * false for a {@linkplain #isJobLost lost job}.
   */
  public boolean isOffsetMismatch() {
    return problem().status() == 412 && !isJobLost;
  }

  void setJobLost() {
    isJobLost = true;
  }
}
