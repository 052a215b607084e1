package io.replog.storage.kept;

import static java.util.Objects.requireNonNull;

import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Looks up appends and parts that have left the log. It keeps its last block, which usually has the
 * stream's next entry too. Its methods throw like those of {@link KeptLog}. One thread at a time.
 */
public final class KeptLookup {
  private final KeptLog kept;
  private final boolean mayUseArchive;
  private final @Nullable Catalog fixed;
  private @Nullable Block last;

  KeptLookup(KeptLog kept, boolean mayUseArchive, @Nullable Catalog fixed) {
    this.fixed = fixed;
    this.kept = kept;
    this.mayUseArchive = mayUseArchive;
  }

  /** Returns whether {@link #payloadAt} decides about an entry before the log. */
  public boolean covers(long sequence) {
    Catalog catalog = catalog();
    return catalog != null && catalog.covers(sequence);
  }

  /** See {@link io.replog.core.stream.Links.Lookup#givenUpBefore}. */
  public long givenUpBefore() {
    Catalog catalog = fixed == null ? contentOf(kept.published()) : fixed;
    return catalog == null || catalog.messagesFrom().sequence() == catalog.start()
        ? 1
        : catalog.messagesFrom().sequence();
  }

  /** Returns the payload of a covered entry, or null if the entry is dead. */
  public byte @Nullable [] payloadAt(long sequence) {
    int index = last == null ? -1 : last.search(sequence);
    if (index < 0) {
      Optional<Block> found =
          fixed == null
              ? kept.retrying(
                  requireNonNull(kept.catalog()), served -> blockWith(served.catalog, sequence))
              : blockWith(fixed, sequence);
      last = found.orElse(null);
      index = last == null ? -1 : last.search(sequence);
    }
    return last == null ? null : last.copy(index);
  }

  /** Returns a payload of at most this length if the block that was read last has it. */
  public byte @Nullable [] inLastBlock(long sequence, int maxBytes) {
    int index = last == null ? -1 : last.search(sequence);
    byte[] payload = last == null || index < 0 ? null : last.copy(index);
    return payload == null || payload.length > maxBytes ? null : payload;
  }

  /** Returns the end of the file with a covered entry. The next file costs further requests. */
  public long nearUpTo(long sequence) {
    Catalog.File file = requireNonNull(catalog()).fileOf(sequence);
    return file == null ? sequence : file.last();
  }

  private @Nullable Catalog catalog() {
    return fixed == null ? contentOf(kept.catalog()) : fixed;
  }

  private static @Nullable Catalog contentOf(@Nullable ServedCatalog served) {
    return served == null ? null : served.catalog;
  }

  private Optional<Block> blockWith(Catalog catalog, long sequence) {
    Catalog.File file = catalog.fileOf(sequence);
    return file == null
        ? Optional.empty()
        : kept.read(file, mayUseArchive, open -> Optional.ofNullable(open.blockWith(sequence)));
  }
}
