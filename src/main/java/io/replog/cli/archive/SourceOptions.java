package io.replog.cli.archive;

import io.replog.archive.ArchivedCluster;
import io.replog.archive.ObjectStore;
import io.replog.config.SettingType;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The parameter and option that name a cluster in an archive. */
final class SourceOptions {
  @Parameters(
      index = "0",
      paramLabel = "URL",
      description = "The archive: s3://BUCKET/PREFIX or file:///DIRECTORY.")
  private String url = "";

  @Option(
      names = "--cluster",
      paramLabel = "ID",
      description = "The cluster, if the archive has several.")
  private @Nullable UUID cluster;

  ArchivedCluster open() {
    return new ArchivedCluster(
        ObjectStore.of(SettingType.archiveUrl().require("URL", url)), cluster);
  }
}
