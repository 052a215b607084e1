package io.replog.cli.recover;

import io.replog.archive.ArchiveException;
import io.replog.client.ClientException;
import io.replog.client.ReplogClient;
import io.replog.core.Hash;
import io.replog.storage.kept.Catalog;
import io.replog.storage.kept.KeptLog;
import java.io.IOException;
import java.util.function.Supplier;

/** A place from which {@code replog recover} can fetch kept files. It checks no bytes. */
interface KeptSource {
  byte[] catalog(Hash name) throws IOException;

  /** Returns the first bytes of a file. */
  byte[] file(Catalog.File file, int length) throws IOException;

  /** A running node. */
  record OfNode(Supplier<ReplogClient> connect) implements KeptSource {
    @Override
    public byte[] catalog(Hash name) throws IOException {
      return get(name, Catalog.MAX_BYTES);
    }

    @Override
    public byte[] file(Catalog.File file, int length) throws IOException {
      return get(file.name(), length);
    }

    private byte[] get(Hash name, int length) throws IOException {
      try (ReplogClient client = connect.get()) {
        return client.keptFile(name.toString(), length);
      } catch (ClientException e) {
        throw new IOException(e.getMessage(), e);
      }
    }
  }

  /** The archive, which may also fail with an {@link ArchiveException}. */
  record OfArchive(KeptLog.Remote archive) implements KeptSource {
    @Override
    public byte[] catalog(Hash name) throws IOException {
      return archive.catalog(name);
    }

    @Override
    public byte[] file(Catalog.File file, int length) throws IOException {
      return archive.source(file).read(0, length);
    }
  }
}
