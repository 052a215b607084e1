package io.replog.client;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The state of a cluster's archive. Only the active master knows more than the URL.
 *
 * @param lagMs how long the oldest committed entry that the archive lacks has waited
 * @param lastError why the last attempt to write the archive failed, or which entries it lacks;
 *     null if all is well
 * @param gaps the entries that the archive lacks, unless an operator has accepted their loss
 */
public record ArchiveStatus(
    String url,
    @Nullable Long firstSequence,
    @Nullable Long archivedSequence,
    @Nullable Long lagMs,
    @Nullable String lastError,
    List<AtRisk.Range> gaps) {

  static ArchiveStatus of(Json json) {
    return new ArchiveStatus(
        json.text("url", ""),
        json.number("firstSequence"),
        json.number("archivedSequence"),
        json.number("lagMs"),
        json.text("lastError"),
        AtRisk.ranges(json.objects("gaps")));
  }
}
