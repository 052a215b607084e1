package io.replog.client;

/** The node rejected the request or could not complete it. {@link #problem} contains the reason. */
public sealed class ProblemException extends ClientException
    permits StreamClosedException, CommitRefusedException {
  private final transient Problem problem;
  private final String description;

  ProblemException(Problem problem) {
    this(problem.title(), problem);
  }

  ProblemException(String message, Problem problem) {
    super(message);
    this.problem = problem;
    String detail = problem.detail();
    this.description = detail == null || detail.equals(message) ? message : message + ": " + detail;
  }

  public Problem problem() {
    return problem;
  }

  /** Returns the message and the node's detail. A stack trace shows this text. */
  @Override
  public String getLocalizedMessage() {
    return description;
  }
}
