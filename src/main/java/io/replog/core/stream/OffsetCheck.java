package io.replog.core.stream;

import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;

import io.replog.core.stream.StreamRequest.Create;
import io.replog.core.stream.StreamRequest.ForkOf;
import io.replog.core.stream.StreamRequest.StoreReader;
import io.replog.core.stream.UnreadableStreamException.Reason;

/**
 * What a stream's entries say about the offset of a new fork, of a cut or of a reader's position.
 * This may take reads of the log, so a reader thread prepares it. {@link StreamRules} then checks
 * that the name still belongs to the same stream.
 */
public sealed interface OffsetCheck {
  /** Returns the row from which this was read. */
  StreamRow source();

  /**
   * What a fork begins with.
   *
   * @param body the request's own body, in the source's content type
   */
  record ForkStart(StreamRow source, Links.ForkPoint point, StreamBody body)
      implements OffsetCheck {}

  /** A reader may store the offset. */
  record Valid(StreamRow source) implements OffsetCheck {}

  /** A cut at the offset gives this floor. */
  record CutAt(StreamRow source, Floor floor) implements OffsetCheck {}

  /** The request does not fit the stream. */
  record Refused(StreamRow source, StreamOutcome outcome) implements OffsetCheck {}

  /** Checks the offset of a request. All entries of the source's row must be committed. */
  static <E extends Exception> OffsetCheck read(
      StreamRow source, StreamRequest.Action action, Links.Lookup<E> log) throws E {
    try {
      if (action instanceof StoreReader reader) {
        var _ = Links.page(source, requireNonNull(reader.offset()), 1, 0, log);
        return new Valid(source);
      }
      return action instanceof StreamRequest.Cut cut
          ? readCut(source, cut.offset(), log)
          : readFork(source, (Create) action, log);
    } catch (UnreadableStreamException e) {
      if (e.reason() == Reason.TRIMMED && action instanceof StoreReader) {
        return new Valid(source); // the reader's next read will tell it what it has missed
      }
      String why = String.valueOf(e.getMessage());
      return new Refused(
          source,
          switch (e.reason()) {
            case WRONG_OFFSET, WRONG_SUB_OFFSET -> new StreamOutcome.Invalid(why);
            case TRIMMED, BROKEN_LINK -> new StreamOutcome.Conflict(why);
          });
    }
  }

  /** Nobody can check an offset whose append is gone, so it cuts nothing off. */
  private static <E extends Exception> OffsetCheck readCut(
      StreamRow source, Offset at, Links.Lookup<E> log) throws UnreadableStreamException, E {
    try {
      return new CutAt(source, Floor.after(Links.forkPoint(source, at, 0, log).tail()));
    } catch (UnreadableStreamException e) {
      if (e.reason() != Reason.TRIMMED || Links.hasDataBefore(source, at, log)) {
        throw e;
      }
      return new CutAt(source, Floor.NONE);
    }
  }

  private static <E extends Exception> OffsetCheck readFork(
      StreamRow source, Create create, Links.Lookup<E> log) throws UnreadableStreamException, E {
    StreamBody body = create.body();
    if (create.contentType() == null && source.isJson()) {
      try {
        body = StreamBody.of(body.data(), true);
      } catch (IllegalArgumentException e) {
        return new Refused(source, new StreamOutcome.Invalid(String.valueOf(e.getMessage())));
      }
    }
    ForkOf fork = requireNonNull(create.fork());
    Offset offset = requireNonNullElse(fork.offset(), source.end());
    return new ForkStart(source, Links.forkPoint(source, offset, fork.subOffset(), log), body);
  }
}
