package io.replog.storage.log;

import io.replog.core.Hash;

/**
 * A segment that receives no more appends, as listed in {@link LogView#sealed}.
 *
 * @param first sequence of the first entry
 * @param last sequence of the last entry
 * @param end position after the last frame, in bytes
 * @param hashBefore hash of the entry before the first one
 * @param lastHash hash of the last entry
 */
public record SealedSegment(long first, long last, int end, Hash hashBefore, Hash lastHash) {
  /** A replay looks its segment up for each entry, and the two hashes would make that slow. */
  @Override
  public int hashCode() {
    return Long.hashCode(first);
  }
}
