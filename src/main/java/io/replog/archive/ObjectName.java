package io.replog.archive;

import io.replog.core.Hash;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The name of a pack or tail. Equal names mean equal bytes. The last sequence comes first, so that
 * a listing from a sequence begins with the object that has it.
 */
record ObjectName(String directory, long first, long last, Hash lastHash) {
  /** A pattern for the result of {@link #number}. */
  static final String NUMBER = "00[0-9]{18}";

  private static final Pattern NAME =
      Pattern.compile("(" + NUMBER + ")-(" + NUMBER + ")-([0-9a-f]{64})");

  /** Returns empty for a name that another program has put there. */
  static Optional<ObjectName> parse(String directory, String name) {
    Matcher parts = NAME.matcher(name);
    return parts.matches()
        ? Optional.of(
            new ObjectName(
                directory,
                Long.parseLong(parts.group(2)),
                Long.parseLong(parts.group(1)),
                Hash.parse(parts.group(3))))
        : Optional.empty();
  }

  /** Formats a number so that names sort by it. */
  static String number(long value) {
    return String.format(Locale.ROOT, "%020d", value);
  }

  String key() {
    return directory + number(last) + "-" + number(first) + "-" + lastHash;
  }

  boolean has(long sequence) {
    return first <= sequence && sequence <= last;
  }
}
