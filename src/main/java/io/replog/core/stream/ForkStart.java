package io.replog.core.stream;

import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;

import io.replog.core.stream.StreamRequest.Create;
import io.replog.core.stream.StreamRequest.ForkOf;

/**
 * What a new fork begins with. It may take reads of the log, so a reader thread prepares it. {@link
 * StreamRules} then checks that the source is still the same stream.
 */
public sealed interface ForkStart {
  /** Returns the row from which this was read. */
  StreamRow source();

  /**
   * The request fits the source.
   *
   * @param body the request's own body, in the source's content type
   */
  record Found(StreamRow source, Links.ForkPoint point, StreamBody body) implements ForkStart {}

  /** The request does not fit the source. */
  record Refused(StreamRow source, StreamOutcome outcome) implements ForkStart {}

  /** Reads the start of a fork. All entries of the source's row must be committed. */
  static <E extends Exception> ForkStart read(StreamRow source, Create create, Links.Lookup<E> log)
      throws E {
    ForkOf fork = requireNonNull(create.fork());
    StreamBody body = create.body();
    try {
      if (create.contentType() == null && source.isJson()) {
        body = StreamBody.of(body.data(), true);
      }
      Offset offset = requireNonNullElse(fork.offset(), source.end());
      return new Found(source, Links.forkPoint(source, offset, fork.subOffset(), log), body);
    } catch (IllegalArgumentException e) {
      return new Refused(source, new StreamOutcome.Invalid(String.valueOf(e.getMessage())));
    } catch (UnreadableStreamException e) {
      String why = String.valueOf(e.getMessage());
      return new Refused(
          source,
          switch (e.reason()) {
            case WRONG_OFFSET, WRONG_SUB_OFFSET -> new StreamOutcome.Invalid(why);
            case TRIMMED, BROKEN_LINK -> new StreamOutcome.Conflict("cannot fork here: " + why);
          });
    }
  }
}
