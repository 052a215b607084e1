package io.replog.client;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The state of a cluster's archive. Only the active master knows more than the URL.
 *
 * @param lagMs how long the oldest committed entry that the archive lacks has waited
 * @param lastError why the last attempt to write the archive failed, or which entries it lacks;
 *     null if all is well
 */
public record ArchiveStatus(
    String url,
    @Nullable Long firstSequence,
    @Nullable Long archivedSequence,
    @Nullable Long lagMs,
    @Nullable String lastError) {

  /** Reads the archive's gaps from a response. */
  static List<AtRisk.Range> gapsIn(String response) {
    try {
      Json archive = response.isEmpty() ? null : Json.read(response).object("archive");
      return archive == null ? List.of() : AtRisk.ranges(archive.objects("gaps"));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Reads the member {@code archive} of a response. Returns null if there is none. */
  static @Nullable ArchiveStatus in(String response) {
    try {
      Json archive = response.isEmpty() ? null : Json.read(response).object("archive");
      return archive == null
          ? null
          : new ArchiveStatus(
              String.valueOf(archive.text("url")),
              archive.number("firstSequence"),
              archive.number("archivedSequence"),
              archive.number("lagMs"),
              archive.text("lastError"));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
