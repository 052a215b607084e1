package io.replog.core.stream;

/**
 * A stream that exists while an import leaves the table with only a part of a commit, so that no
 * node confirms a read. The import of a compacted log appends the kept entries one by one, and that
 * of a trimmed log can bring appends before their stream's row. The stream has expired, so a master
 * with streams enabled deletes it if the import has not.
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
