package io.replog.node.api;

import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The part of a {@link LossForecast} for the entries in kept files. The master knows how many files
 * a node lacks, but not which. So a node that lacks one counts for none.
 *
 * @param missingFiles the number of files of each running node that lacks any
 * @param heldUpTo the sequence up to which each node has every live entry. An absent secondary may
 *     have them in its log, or in the files of an earlier catalog
 * @param first the first sequence of the files that the disks should have
 * @param last their last sequence
 */
public record KeptForecast(
    Map<String, Long> missingFiles, Map<String, Long> heldUpTo, long first, long last) {

  public record Range(long first, long last) {}

  /** Returns the entries that go with a loss of the log, apart from those it names; or null. */
  public @Nullable Range lostWith(LossForecast.Loss loss) {
    long held =
        heldUpTo.entrySet().stream()
            .filter(node -> !loss.without().contains(node.getKey()))
            .mapToLong(Map.Entry::getValue)
            .reduce(first - 1, Math::max);
    long end = loss.firstLost() == 0 ? last : Math.min(last, loss.firstLost() - 1);
    return held < end ? new Range(held + 1, end) : null;
  }
}
