package io.replog.client;

/** The node rejected the request or could not complete it. {@link #problem} contains the reason. */
public sealed class ProblemException extends ClientException permits StreamClosedException {
  private final transient Problem problem;

  ProblemException(Problem problem) {
    this(problem.title(), problem);
  }

  ProblemException(String message, Problem problem) {
    super(message);
    this.problem = problem;
  }

  public Problem problem() {
    return problem;
  }
}
