package io.replog.http.messages;

import io.micronaut.http.HttpRequest;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.annotation.Controller;
import io.micronaut.http.annotation.Get;
import io.micronaut.http.annotation.Produces;
import io.replog.archive.Archive;
import io.replog.archive.ArchiveException;
import io.replog.core.Hash;
import io.replog.core.HashChain;
import io.replog.core.stream.CatalogEntry;
import io.replog.http.problem.Problem;
import io.replog.http.problem.ProblemException;
import io.replog.http.read.ListResponses;
import io.replog.http.request.QueryParameters;
import io.replog.http.response.ChunkPublisher;
import io.replog.http.response.ChunkSource;
import io.replog.http.response.ClientConnection;
import io.replog.http.response.MemoryBudget;
import io.replog.http.response.ReaderThreads;
import io.replog.node.api.Node;
import io.replog.replication.http.StreamBody;
import io.replog.storage.kept.Catalog;
import io.replog.storage.kept.KeptDirectory;
import io.replog.storage.kept.KeptFile;
import io.replog.storage.kept.KeptFileException;
import io.replog.storage.kept.KeptLog;
import jakarta.inject.Named;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Serves the catalog and the kept files of a compacted log, for {@code replog export}. The client
 * checks the bytes against their names.
 */
@Controller("/kept")
final class KeptController {
  private final Node node;
  private final Executor readers;

  KeptController(Node node, @Named(ReaderThreads.LONG_READERS) Executor readers) {
    this.node = node;
    this.readers = readers;
  }

  @Get
  CompletableFuture<HttpResponse<?>> current(HttpRequest<?> request) {
    QueryParameters.of(request, List.of());
    var _ = catalog();
    return ClientConnection.of(request)
        .supply(archiveReaders(), () -> ListResponses.uncached(HttpResponse.ok(describe())));
  }

  @Get("/{name}")
  @Produces("application/vnd.replog.kept")
  CompletableFuture<HttpResponse<?>> file(HttpRequest<?> request, String name) {
    QueryParameters.of(request, List.of());
    if (!name.matches("\\p{XDigit}{64}")) {
      throw new ProblemException(
          Problem.invalid("the name of a kept file is 64 hexadecimal digits"));
    }
    Hash hash = Hash.parse(name);
    ClientConnection client = ClientConnection.of(request);
    boolean isLocal = node.kept().directory().has(hash);
    Executor threads = isLocal ? readers : archiveReaders();
    return client.supply(
        threads,
        () -> {
          Chunks chunks = isLocal ? fromDisk(hash) : fromArchive(hash);
          return ListResponses.uncached(HttpResponse.ok())
              .body(
                  new StreamBody(
                      new ChunkPublisher(chunks.first(), chunks, client, threads, threads)));
        });
  }

  /** Reads in this order, so that the boundary and the keep are never behind the other numbers. */
  private Map<String, Object> describe() {
    long wholeFrom = wholeFrom();
    Hash catalog = HashChain.ofContent(catalog().encode());
    CatalogEntry entry = node.kept().directory().readCurrent();
    return Map.of(
        "catalog",
        catalog.toString(),
        "lost",
        entry == null ? List.of() : entry.lost().stream().map(Hash::toString).toList(),
        "wholeFrom",
        wholeFrom,
        "committedSequence",
        Math.max(node.watermarks().committedSequence(), entry == null ? 0 : entry.sequence()));
  }

  /** While the archive fails, an export takes the kept files in place of the packs. */
  private long wholeFrom() {
    Archive archive = node.archive();
    try {
      return archive == null ? node.log().firstSequence() : archive.wholeFrom();
    } catch (ArchiveException unavailable) {
      return node.log().firstSequence();
    }
  }

  private Chunks fromDisk(Hash name) {
    return new Chunks(node.kept().directory().source(name));
  }

  private Chunks fromArchive(Hash name) {
    Catalog.File file =
        catalog().files().stream()
            .filter(listed -> listed.name().equals(name))
            .findFirst()
            .orElseThrow(
                () ->
                    new ProblemException(
                        Problem.notFound(
                            "this node has no kept file "
                                + name
                                + "; a step may have replaced it")));
    KeptLog.Remote archive = node.kept().remote();
    if (archive == null) {
      throw unavailable("this node lacks an intact copy of " + KeptDirectory.path(name));
    }
    return new Chunks(archive.source(file));
  }

  private Catalog catalog() {
    Catalog catalog;
    try {
      catalog = node.kept().catalog();
    } catch (KeptFileException e) {
      throw unavailable(e.getMessage());
    }
    if (catalog == null) {
      throw new ProblemException(Problem.notFound("this log has no kept files"));
    }
    return catalog;
  }

  private Executor archiveReaders() {
    Archive archive = node.archive();
    return archive == null ? readers : archive.readers();
  }

  private static ProblemException unavailable(@Nullable String why) {
    return new ProblemException(new Problem(Problem.Kind.LOG_DAMAGED, String.valueOf(why)));
  }

  /** Its chunks are so short that they take no part of the {@link MemoryBudget}. */
  private static final class Chunks implements ChunkSource {
    private final KeptFile.Source source;
    private long position;

    Chunks(KeptFile.Source source) {
      this.source = source;
    }

    /** Reads before the response begins, so that a failure becomes its status. */
    byte @Nullable [] first() {
      try {
        return next();
      } catch (IOException e) {
        throw unavailable("cannot read the kept file: " + e.getMessage());
      }
    }

    @Override
    public byte @Nullable [] next() throws IOException {
      byte[] chunk = source.read(position, MemoryBudget.MIN_CHUNK_BYTES);
      position += chunk.length;
      return chunk.length == 0 ? null : chunk;
    }
  }
}
