package io.replog.client;

import java.util.Map;

/** The node rejected the request or could not complete it. {@link #problem} contains the reason. */
public sealed class ProblemException extends ClientException permits StreamClosedException {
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

  /** Returns the failure of a call that a node of 0.11.0 cannot serve. No call repeats it. */
  static ProblemException oldNode(String what, Transport node) {
    String title = what + " needs nodes of 0.12.0 or later";
    String detail = "an older node has answered at " + node.url();
    var failure = new ProblemException(new Problem(501, "old-node", title, detail, Map.of()));
    failure.setFinal(false);
    return failure;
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
