package io.replog.node.kept;

import io.replog.core.Hash;
import io.replog.storage.kept.Catalog;
import org.jspecify.annotations.Nullable;

/**
 * A kept file or a catalog that this node lacks, or has with damage.
 *
 * @param file null for a catalog
 * @param isInForce false if only an offer names it
 */
record MissingFile(Hash name, Catalog.@Nullable File file, boolean isInForce) {
  boolean isCatalog() {
    return file == null;
  }

  /** Returns 0 for a catalog, whose length only its first chunk tells. */
  long bytes() {
    return file == null ? 0 : file.bytes();
  }

  boolean mayHave(long bytes) {
    return file == null ? bytes > 0 && bytes <= Catalog.MAX_BYTES : bytes == file.bytes();
  }
}
