package io.replog.core.stream;

/**
 * A stream that exists while the import of a compacted log is unfinished. Such an import appends
 * the kept entries one by one, so the table may have only a part of a commit, and no node confirms
 * a read. The stream has expired, so a master with streams enabled deletes it if the import has
 * not.
 */
public final class ImportMark {
  /** No client can create a stream of this name. */
  public static final String NAME = "__ds/import";

  private ImportMark() {}

  public static byte[] creation() {
    var expired = new StreamSettings("text/plain", null, 0L, false, null, Caps.NONE);
    return EntryCodec.encode(new StreamEntry.Create(StreamRow.of(NAME, 0, expired, null, 0)), 1, 1);
  }

  public static byte[] deletion() {
    return EntryCodec.encode(new StreamEntry.Delete(NAME), 1, 1);
  }
}
