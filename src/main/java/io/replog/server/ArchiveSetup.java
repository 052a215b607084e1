package io.replog.server;

import static java.util.Objects.requireNonNull;

import io.replog.archive.Archive;
import io.replog.config.NodeSettings;
import io.replog.node.api.Node;
import io.replog.storage.DataDirectory;
import io.replog.storage.disk.Disk;
import java.io.IOException;
import java.net.URI;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives a node its archive. A file in the data directory remembers that the node had one, so that a
 * master which lacks the setting by mistake trims no unarchived entry.
 */
final class ArchiveSetup {
  private static final Logger LOG = LoggerFactory.getLogger(ArchiveSetup.class);
  private static final String NEEDS_ARCHIVE = "needs-archive";

  private ArchiveSetup() {}

  static void apply(NodeSettings.Archive settings, DataDirectory directory, Node node) {
    URI url = settings.url();
    boolean isOff = url == null || url.equals(NodeSettings.Archive.NONE);
    boolean isNeeded = !NodeSettings.Archive.NONE.equals(url);
    Disk disk = directory.disk();
    try {
      if (url == null) {
        isNeeded = disk.exists(NEEDS_ARCHIVE);
      } else if (isOff) {
        disk.delete(NEEDS_ARCHIVE);
      } else if (!disk.exists(NEEDS_ARCHIVE)) {
        disk.open(NEEDS_ARCHIVE, Disk.Access.CREATE).close();
        disk.syncDirectory("");
      }
    } catch (IOException e) {
      LOG.warn("cannot update {}: {}", disk.describe(NEEDS_ARCHIVE), e.toString());
    }
    if (!isOff) {
      node.requireArchive(
          new Archive(
              Archive.Options.of(requireNonNull(url), settings.interval()),
              directory.log(),
              directory::state));
    } else if (isNeeded) {
      LOG.warn(
          "this node has run with an archive; as the master it trims nothing until"
              + " replog.archive.url is set again, or to none");
      node.requireArchive(null);
    }
  }
}
