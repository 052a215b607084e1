package io.replog.cli.cluster;

import io.replog.storage.disk.DurableFiles;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.UncheckedIOException;
import java.nio.file.Path;

/** Deletes the temporary data directory of {@code replog cluster --ephemeral} or of a scenario. */
public final class TemporaryDirectory {
  private TemporaryDirectory() {}

  /** Deletes the directory and its content. Prints an error if that fails. */
  public static void delete(Path directory, PrintWriter out) {
    try {
      DurableFiles.deleteTree(directory);
    } catch (IOException | UncheckedIOException e) {
      out.println("Could not completely delete " + directory + ": " + e.getMessage());
    }
  }
}
