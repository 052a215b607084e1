package io.replog.core.stream;

import io.replog.core.stream.StreamRequest.Append;
import io.replog.core.stream.StreamRequest.Create;
import io.replog.core.stream.StreamRequest.Expect;
import io.replog.core.stream.StreamRequest.StoreReader;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Writes to several streams, of which the log gets all in one frame, or none.
 *
 * @param checks what the master has read so far about the offsets of positions, by their index
 */
public record Commit(List<StreamRequest> writes, Map<Integer, OffsetCheck> checks)
    implements StreamRequest.Action {
  /** The master decides a commit again after each position for which it has read the log. */
  public static final int MAX_WRITES = 100;

  /**
   * Returns the request for appends, creations without a source, positions and conditions. It has
   * the name, the timeout and the token of the first write.
   *
   * @throws IllegalArgumentException with a message for the client
   */
  public static StreamRequest of(List<StreamRequest> writes) {
    if (writes.size() > MAX_WRITES) {
      throw new IllegalArgumentException("a commit may have at most " + MAX_WRITES + " writes");
    }
    if (writes.stream().filter(Commit::hasProducer).count() > 1) {
      throw new IllegalArgumentException(
          "only one write of a commit may have \"key\" or \"producer\", which covers all of them");
    }
    Set<List<String>> changed = new HashSet<>();
    for (int i = 0; i < writes.size(); i++) {
      StreamRequest write = writes.get(i);
      boolean isFirst =
          switch (write.action()) {
            case Expect _ -> true;
            case StoreReader position -> changed.add(List.of(write.name(), position.reader()));
            case Append _ -> changed.add(List.of(write.name()));
            case Create create when create.fork() == null -> changed.add(List.of(write.name()));
            default -> throw new IllegalArgumentException("no commit may have the write " + i);
          };
      if (!isFirst) {
        throw new IllegalArgumentException(
            ("the write %d changes the same stream or position as an earlier one; a commit has one"
                    + " append for each stream, which may have many values")
                .formatted(i));
      }
    }
    return writes.getFirst().with(new Commit(List.copyOf(writes), Map.of()));
  }

  static boolean hasProducer(StreamRequest write) {
    return write.action() instanceof Append append && append.producer() != null;
  }

  Commit withCheck(int index, OffsetCheck check) {
    Map<Integer, OffsetCheck> more = new HashMap<>(checks);
    more.put(index, check);
    return new Commit(writes, more);
  }
}
