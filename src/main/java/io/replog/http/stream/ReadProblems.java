package io.replog.http.stream;

import static java.util.Objects.requireNonNull;

import io.replog.archive.ArchiveException;
import io.replog.core.stream.Offset;
import io.replog.core.stream.StreamName;
import io.replog.core.stream.StreamRow;
import io.replog.core.stream.UnreadableStreamException;
import io.replog.http.problem.ArchiveExceptionHandler;
import io.replog.http.problem.DamagedLogHandler;
import io.replog.http.problem.KeptFileHandler;
import io.replog.http.problem.Problem;
import io.replog.http.problem.Problem.Kind;
import io.replog.http.problem.ProblemException;
import io.replog.http.request.StreamPath;
import io.replog.storage.kept.KeptFileException;
import io.replog.storage.log.DamagedLogException;
import java.util.concurrent.CompletionException;
import java.util.concurrent.RejectedExecutionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Turns the failures of reads into problems, without the framework's exception handlers. */
public final class ReadProblems {
  private static final Logger LOG = LoggerFactory.getLogger(ReadProblems.class);

  private ReadProblems() {}

  public static Problem of(Throwable failure) {
    return switch (failure) {
      case CompletionException wrapper -> of(requireNonNull(wrapper.getCause()));
      case ProblemException rejection -> rejection.problem();
      case ArchiveException archive -> ArchiveExceptionHandler.problem(archive);
      case KeptFileException missing -> KeptFileHandler.problem(missing);
      case DamagedLogException damage -> DamagedLogHandler.problem(damage);
      case RejectedExecutionException _ -> new Problem(Kind.NOT_ACTIVE, "this node is stopping");
      default -> {
        LOG.error("a read of a stream has failed", failure);
        yield new Problem(Kind.INTERNAL_ERROR, "see the log output of this node for the cause");
      }
    };
  }

  /** Returns 410 with the way out for a reader, or 500 for a broken link. */
  static Problem unreadable(StreamRow row, UnreadableStreamException failure) {
    String cause = String.valueOf(failure.getMessage());
    Offset resume = failure.resumeOffset();
    if (failure.reason() == UnreadableStreamException.Reason.BROKEN_LINK) {
      LOG.warn("a stream cannot be read: {}", cause);
      return new Problem(Kind.INTERNAL_ERROR, cause);
    } else if (resume == null) {
      return new Problem(Kind.GONE, cause);
    }
    String position = StreamPath.READERS + "READER/" + StreamName.toPath(row.name());
    String detail =
        "%s; it continues at the offset %s. To skip what is gone, read from there, or store that offset with PUT %s"
            .formatted(cause, resume, position);
    if (row.settings().trimmedWithLog() || row.forgets()) {
      detail += ". After DELETE " + position + ", a reader begins with the oldest remaining append";
    }
    return new Problem(Kind.GONE, detail).with("resumeOffset", resume.toString());
  }

  /** Returns whether a later attempt may succeed. */
  static boolean isTemporary(Problem problem) {
    return problem.kind().status().getCode() == 503;
  }
}
