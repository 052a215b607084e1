package io.replog.cli.backup;

import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;
import static java.util.Objects.requireNonNull;

import io.replog.cli.terminal.CommandFailedException;
import io.replog.client.ClientException;
import io.replog.client.ClusterView;
import io.replog.client.ProblemException;
import io.replog.client.Read;
import io.replog.client.ReplogClient;
import io.replog.core.Entry;
import io.replog.core.Hash;
import io.replog.core.HashChain;
import io.replog.storage.disk.DurableFiles;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Replaces an export whose end compaction has passed, for {@link ExportCommand}. It writes and
 * checks a whole new export, and only then moves the old file aside. It never deletes the old file.
 *
 * @param existing the old file, read to its end
 */
record ExportRenewal(ReplogClient client, Path file, ExportedLines existing) {
  private static final String UNCHECKED =
      "That file names no cluster, and the node no longer has its hashes, so it may be of another log%n"
          .formatted();

  /** Writes a whole export, and returns its last sequence. */
  interface Export {
    long writeTo(ExportSink sink) throws ClientException, IOException;
  }

  /** Returns the report for the user. */
  String run(Export export) throws ClientException, IOException {
    boolean isSameLog = hasSameOrigin(client, file, existing);
    isSameLog |= hasHashOf(last());
    isSameLog |= hasHashOf(existing.lastMessage());
    requireLaterMessages();
    Path old = file.toRealPath();
    var drafts = new ExportDrafts(old);
    Path draft = drafts.newDraft();
    long[] end = {0};
    Path aside;
    try {
      DurableFiles.edit(
          draft,
          Set.of(CREATE_NEW, READ, WRITE),
          channel -> {
            var _ = channel.lock();
            end[0] = export.writeTo(new ExportSink.ToFile(channel));
            check(channel, end[0]);
          },
          DurableFiles.OWNER_ONLY);
      requireLaterMessages(); // a trim may have overtaken the export
      aside = unusedName(old);
      drafts.install(draft, aside);
    } catch (ClientException | IOException | RuntimeException e) {
      try {
        DurableFiles.delete(draft);
      } catch (IOException notDeleted) {
        e.addSuppressed(notDeleted);
      }
      throw e;
    }
    return ("Compaction has passed entry %d, with which %s ended. Moved that file to %s%n"
            + "%sExported the whole log up to entry %d to %2$s")
        .formatted(last().sequence(), file, aside, isSameLog ? "" : UNCHECKED, end[0]);
  }

  /** Returns the hash before entry 1 of a node's log; null if the node has no cluster. */
  static @Nullable Hash originOf(ClusterView view) {
    return view.clusterId() == null ? null : HashChain.origin(UUID.fromString(view.clusterId()));
  }

  private Entry last() {
    return requireNonNull(existing.last());
  }

  /** Returns false if the file does not name its cluster, and fails if it names another one. */
  static boolean hasSameOrigin(ReplogClient client, Path file, ExportedLines existing)
      throws ClientException {
    Hash origin = existing.origin();
    if (origin != null && !origin.equals(originOf(client.cluster()))) {
      throw new CommandFailedException(file + " is the export of another cluster's log");
    }
    return origin != null;
  }

  /** Returns false if compaction has forgotten the entry's hash, and fails if the hash differs. */
  private boolean hasHashOf(@Nullable Entry entry) throws ClientException {
    try {
      if (entry != null && !client.hashAt(entry.sequence()).equals(entry.hash().toString())) {
        throw ExportCommand.differentLog(file.toString(), entry);
      }
      return entry != null;
    } catch (ProblemException e) {
      if (e.problem().status() != 410) {
        throw e;
      }
      return false;
    }
  }

  private void requireLaterMessages() throws ClientException {
    try {
      client.read(new Read(last().sequence() + 1, 1L, "majority"), _ -> {});
    } catch (ProblemException e) {
      if (e.problem().status() != 410) {
        throw e;
      }
      throw new CommandFailedException(
          "%s ends with entry %d, and a trim or retention has taken later entries; export to a new file"
              .formatted(file, last().sequence()));
    }
  }

  private void check(FileChannel channel, long end) throws IOException {
    var lines = new ExportedLines(Channels.newInputStream(channel.position(0)), "the new export");
    while (lines.next() != null) {
      // next() verifies the entry
    }
    Entry written = lines.last();
    if (lines.needsMore()
        || written == null
        || written.sequence() != end
        || end < last().sequence()) {
      throw new CommandFailedException("the new export is incomplete; repeat the command");
    }
  }

  private Path unusedName(Path old) {
    String name = old.getFileName() + ".until-" + last().sequence();
    Path aside = old.resolveSibling(name);
    for (int n = 2; Files.exists(aside, LinkOption.NOFOLLOW_LINKS); n++) {
      aside = old.resolveSibling(name + "-" + n);
    }
    return aside;
  }
}
