package io.replog.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.Charset;
import java.time.Instant;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SpellingTest {
  @ParameterizedTest
  @ValueSource(strings = {"10", "+10", "010", "10.0", "10.", "1e1", "1E+1", "100e-1", " 10 "})
  void aNumberWithAWholeValueIsThatNumber(String text) {
    assertThat(Spelling.wholeNumber(text)).contains(10L);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"", "1.5", "1,000", "NaN", "0x10", "1e999", "1e-999999999", "9223372036854775808"})
  void otherTextIsNoWholeNumber(String text) {
    assertThat(Spelling.wholeNumber(text)).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "2026-11-22T10:00:00Z",
        "2026-11-22t10:00:00.000z",
        "2026-11-22 10:00Z",
        "2026-11-22T12:00:00+02:00",
        "2026-11-22T12:00:00 02:00",
        "2026-11-22 12:00:00 +0200",
        "2026-11-22 12:00:00+02",
        "2026-11-22T06:30:00-03:30",
        "2026-11-22T09:59:59.999001Z",
        "1795341600000",
        "1.7953416e12"
      })
  void aTimeHasManyForms(String text) {
    assertThat(Spelling.time(text)).contains(Instant.parse("2026-11-22T10:00:00Z"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "2026-11-22",
        "2026-11-22T10:00:00",
        "2026-02-30T10:00:00Z",
        "-1",
        "1795341600.5",
        "20261229043638",
        "20261229043638.5",
        "202612290436",
        "261229043638",
        "261229",
        "yesterday"
      })
  void anAmbiguousOrImpossibleTimeIsRefused(String text) {
    assertThat(Spelling.time(text)).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE", "UTF-32LE", "UTF-32BE"})
  void aByteOrderMarkNamesTheEncodingAndIsDropped(String charset) throws IOException {
    assertThat(Spelling.text("\ufeffcafé\ufeff".getBytes(Charset.forName(charset))))
        .isEqualTo("café\ufeff");
  }
}
