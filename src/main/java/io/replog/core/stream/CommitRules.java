package io.replog.core.stream;

import io.replog.core.stream.StreamOutcome.Appended;
import io.replog.core.stream.StreamOutcome.Committed;
import io.replog.core.stream.StreamRequest.Append;
import io.replog.core.stream.StreamRequest.Expect;
import io.replog.core.stream.StreamRequest.StoreReader;
import io.replog.core.stream.StreamRules.Answer;
import io.replog.core.stream.StreamRules.Decision;
import io.replog.core.stream.StreamRules.Write;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Decides a {@link Commit}. {@link StreamRules} decides each of its writes. Conditions and
 * positions come first, so that each refers to its stream as it was before the commit.
 */
final class CommitRules {
  private CommitRules() {}

  static Decision decide(StreamRules rules, Commit commit) {
    Decision repetition = repetition(rules, commit.writes());
    if (repetition != null) {
      return repetition;
    }
    StreamFrame frame = new StreamFrame(rules.nextSequence());
    SortedMap<Integer, StreamOutcome> outcomes = new TreeMap<>();
    SortedMap<Integer, StreamOutcome> failures = new TreeMap<>();
    long addedBytes = 0;
    AppendDigest digest = null;
    for (int index : order(commit.writes())) {
      switch (rules.after(frame).decide(commit.writes().get(index), commit.checks().get(index))) {
        case Write write -> {
          frame.addAll(write.frame());
          outcomes.put(index, write.outcome());
          addedBytes += write.addedBytes();
          digest = write.digest() == null ? digest : write.digest();
        }
        case Answer(StreamOutcome outcome) ->
            (isSuccess(outcome) ? outcomes : failures).put(index, outcome);
        case StreamRules.ReadSource(StreamRow source, _) -> {
          return new StreamRules.ReadSource(source, index);
        }
      }
    }
    if (!failures.isEmpty()) {
      return new Answer(new StreamOutcome.CommitRefused(failures));
    }
    Committed committed = new Committed(List.copyOf(outcomes.values()), false);
    return frame.size() == 0
        ? new Answer(committed)
        : new Write(frame, committed, addedBytes, digest);
  }

  /** Returns null unless the commit's key, producer or call shows that the log has it already. */
  private static @Nullable Decision repetition(StreamRules rules, List<StreamRequest> writes) {
    StreamRequest keyed = writes.stream().filter(Commit::hasProducer).findAny().orElse(null);
    return switch (keyed == null ? null : rules.decide(keyed, null)) {
      case Answer(Appended appended) -> new Answer(repeated(rules, writes, appended));
      case Write(StreamFrame frame, Appended appended, _, _) when appended.isDuplicate() ->
          new Write(frame, repeated(rules, writes, appended), 0);
      case Answer(StreamOutcome.Repeated _) -> new Answer(repeated(rules, writes, null));
      case null, default ->
          writes.stream().anyMatch(write -> isStored(rules, write))
              ? new Answer(repeated(rules, writes, null))
              : null;
    };
  }

  private static boolean isStored(StreamRules rules, StreamRequest write) {
    Call call = write.call();
    return call != null && rules.repetitions().find(write.name(), call) == Call.Fate.STORED;
  }

  /**
   * @param duplicate what the stream of the key or producer has answered, or null
   */
  private static Committed repeated(
      StreamRules rules, List<StreamRequest> writes, @Nullable Appended duplicate) {
    List<StreamOutcome> outcomes = new ArrayList<>();
    for (StreamRequest write : writes) {
      Offset next = offsetAfterRepetition(write, rules.rows().apply(write.name()));
      outcomes.add(
          duplicate != null && Commit.hasProducer(write)
              ? new Appended(
                  true, next, duplicate.closed(), duplicate.producer(), duplicate.streamId())
              : new StreamOutcome.Repeated(next));
    }
    return new Committed(outcomes, true);
  }

  /**
   * A write with a condition gets that condition back. A caller that went on from the stream's end
   * would overlook the appends of others.
   */
  private static Offset offsetAfterRepetition(StreamRequest write, @Nullable StreamRow row) {
    return switch (write.action()) {
      case Append append when append.ifMatch() != null -> append.ifMatch();
      case Expect(Offset end) -> end;
      case StoreReader position when position.offset() != null -> position.offset();
      default -> row == null || row.gone() ? Offset.BEGINNING : row.end();
    };
  }

  private static List<Integer> order(List<StreamRequest> writes) {
    return IntStream.range(0, writes.size())
        .boxed()
        .sorted(Comparator.comparing(index -> !writes.get(index).leavesDataAlone()))
        .toList();
  }

  private static boolean isSuccess(StreamOutcome outcome) {
    return outcome instanceof Appended
        || outcome instanceof StreamOutcome.Created
        || outcome instanceof StreamOutcome.ReaderStored;
  }
}
