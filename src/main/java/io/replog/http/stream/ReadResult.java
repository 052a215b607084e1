package io.replog.http.stream;

import io.replog.core.stream.Page;
import io.replog.core.stream.StreamRow;
import io.replog.http.problem.Problem;

/** What a read has found in one stream. */
public sealed interface ReadResult {
  String name();

  Start from();

  /** Returns whether this ends the wait of a live read: data, a closure or an error. */
  boolean isNews();

  /**
   * A page, which may be empty.
   *
   * @param isConfirmed false if the stream may have appends that the row lacks
   */
  record Data(StreamRow row, Start from, Page page, boolean isConfirmed) implements ReadResult {
    @Override
    public String name() {
      return row.name();
    }

    @Override
    public boolean isNews() {
      return !page.isEmpty() || isClosed();
    }

    boolean isUpToDate() {
      return isConfirmed && page.next().equals(row.end());
    }

    /** Returns whether no data will ever follow the page. */
    boolean isClosed() {
      return isUpToDate() && row.closed();
    }

    /** Returns how many appends a read from the beginning lacks, because they are gone. */
    long skipped() {
      return from.equals(Start.BEGINNING) ? page.next().n() - page.appends() : 0;
    }
  }

  /** An error. Callers get only those that a repetition would get too: 403, 404, 410 or 500. */
  record Refused(String name, Start from, Problem problem) implements ReadResult {
    @Override
    public boolean isNews() {
      return true;
    }
  }
}
