package io.replog.client;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * How far the erasures have come.
 *
 * @param sequence the newest result of {@link ReplogClient#erase}, or 0
 * @param erasedBefore an erasure is complete once this number has reached its sequence
 * @param waitsFor what a running erasure does or needs now
 * @param checked the nodes that have reported the last complete erasure to the master
 * @param unchecked the other known nodes, such as departed standbys
 * @param archive the archive's URL, or null
 * @param archiveKeepsVersions whether the archive's bucket keeps deleted objects as old versions
 * @param json the node's response
 */
public record ErasureStatus(
    long sequence,
    long erasedBefore,
    @Nullable String waitsFor,
    List<String> checked,
    List<String> unchecked,
    @Nullable String archive,
    boolean archiveKeepsVersions,
    String json) {
  static @Nullable ErasureStatus of(Json json, String text) {
    Long sequence = json.number("sequence");
    Long erasedBefore = json.number("erasedBefore");
    return sequence == null || erasedBefore == null
        ? null
        : new ErasureStatus(
            sequence,
            erasedBefore,
            json.text("waitsFor"),
            json.texts("checked"),
            json.texts("unchecked"),
            json.text("archive"),
            json.isTrue("archiveKeepsVersions"),
            text);
  }
}
