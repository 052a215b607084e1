package io.replog.core.stream;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Arrays;
import java.util.stream.IntStream;

/**
 * The rows of a {@link StreamTable.Snapshot}, numbered from 0 in the order of their names. With
 * these numbers, a caller can keep facts about every row in arrays. A map by names would take more
 * memory than the table itself.
 */
public final class NumberedRows {
  private final SortedRows rows;

  /** The number of the first row of each chunk, and then the number of rows. */
  private final int[] starts;

  NumberedRows(SortedRows rows) {
    this.rows = rows;
    this.starts = new int[rows.chunkCount() + 1];
    for (int chunk = 0; chunk < rows.chunkCount(); chunk++) {
      starts[chunk + 1] = starts[chunk] + rows.chunk(chunk).length;
    }
  }

  public int size() {
    return rows.size();
  }

  /** Returns -1 if the name has no row. */
  public int numberOf(String name) {
    SortedRows.Slot slot = rows.find(name.getBytes(UTF_8));
    return slot.index() < 0 ? -1 : starts[slot.chunk()] + slot.index();
  }

  /** Decodes a row. */
  public StreamRow get(int number) {
    return RowCodec.unpack(packed(number));
  }

  /** Returns the numbers of all forks, and decodes no row. */
  public IntStream forks() {
    return IntStream.range(0, size()).filter(number -> RowCodec.isFork(packed(number)));
  }

  private Object packed(int number) {
    int found = Arrays.binarySearch(starts, number);
    int chunk = found < 0 ? -found - 2 : found;
    while (starts[chunk + 1] == number) {
      chunk++; // an empty one
    }
    return rows.chunk(chunk)[number - starts[chunk]];
  }
}
