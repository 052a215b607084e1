package io.replog.core.stream;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.replog.core.Era;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ReceiptTest {
  private static final int HISTORY = 1;
  private static final Producer LAST = new Producer("p", 5, 1);

  /**
   * The producer's last batch is the stream's second append, "b". Each stream is cut at its end.
   *
   * @param appends one for each letter
   * @param remembered the producer's epoch and number in the stream
   */
  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # appends, remembered, isCompacted, isNewHistory, loss
          abcd, 5 1, false, false,
          abcd, 5 1, true,  true,
          abcd, 5 2, true,  true,
          abcd, 6 0, false, true,
          abcd,    , false, true,
          ab,      , true,  true,
          abcd, 6 0, true,  false,
          abcd,    , true,  false,
          a,       , true,  false, beyond the stream's end
          ax,      , true,  false, other data
          axcd,    , false, false, other data
          axcd, 6 0, false, false, other data
          axcd, 5 0, true,  false, only earlier appends
          axcd, 4 7, true,  false, only earlier appends
          axcd,    , true,  true,  restored or recovered
          axcd, 6 0, true,  true,  restored or recovered
          abcd,    , true,  true,  restored or recovered
          """)
  void aCheckTellsALossFromACut(
      String appends, String remembered, boolean isCompacted, boolean isNewHistory, String loss) {
    StreamRow original = cutStream("ab", null).table.get("s");
    StreamLog log = cutStream(appends, remembered);
    log.firstSequence = isCompacted ? log.entries.size() : 1;

    String found =
        lossIn(
            log,
            new Receipt(original.id(), HISTORY, LAST),
            original.end(),
            isNewHistory ? HISTORY + 1 : HISTORY);

    if (loss == null) {
      assertThat(found).isNull();
    } else {
      assertThat(found).contains(loss);
    }
  }

  @Test
  void anotherStreamOfTheSameNameIsALossWhateverItRemembers() {
    StreamLog log = cutStream("abcd", "5 1");
    log.firstSequence = log.entries.size();
    Receipt ofEarlier = new Receipt(log.table.get("s").id() + 1, HISTORY, LAST);

    assertThat(lossIn(log, ofEarlier, new Offset(2, 0), HISTORY))
        .contains("another one has its name");
  }

  @Test
  void aTakeoverKeepsTheHistoryAndARestoreOrAnImportDoesNot() {
    UUID cluster = new UUID(1, 2);
    int first = Receipt.historyOf(cluster, 1);

    assertThat(Receipt.historyOf(cluster, 900)).isEqualTo(first);
    assertThat(Receipt.historyOf(cluster, 3 * Era.EPOCHS)).isNotEqualTo(first);
    assertThat(Receipt.historyOf(new UUID(1, 3), 1)).isNotEqualTo(first);
  }

  @Test
  void theTextKeepsEveryId() {
    for (String id : List.of("p", "replog:0f", "a.b c/é?&%")) {
      Receipt receipt = new Receipt(-1, 0, new Producer(id, (1L << 53) - 1, 0));
      assertThat(receipt.toString()).matches("[\\w.-]+");
      assertThat(Receipt.parse(receipt.toString())).isEqualTo(receipt);
    }
  }

  private static StreamLog cutStream(String appends, String remembered) {
    StreamLog log = new StreamLog();
    log.create("s", "text/plain");
    appends.chars().forEach(letter -> log.append("s", Character.toString(letter).getBytes(UTF_8)));
    if (remembered != null) {
      String[] numbers = remembered.split(" ", -1);
      var producer = new Producer("p", Long.parseLong(numbers[0]), Long.parseLong(numbers[1]));
      log.write(
          frame -> frame.update(log.table.get("s"), new RowChange(false, producer, null, 0, null)));
    }
    StreamRow row = log.table.get("s");
    log.write(frame -> frame.update(row, RowChange.cutAt(Floor.after(row.tail()), 0)));
    return log;
  }

  private static String lossIn(StreamLog log, Receipt receipt, Offset offset, int history) {
    try {
      receipt.check(log.table.get("s"), offset, history, log);
      return null;
    } catch (UnreadableStreamException e) {
      assertThat(e.resumeOffset()).isNull();
      return e.getMessage();
    }
  }
}
