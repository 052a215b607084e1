package io.replog.evidence;

import io.replog.trust.BadTrustFileException;
import io.replog.trust.CredentialFile;
import java.nio.file.Path;
import java.util.function.Function;

/** Reads a file that contains one key. */
final class KeyFile {
  private static final int MAX_BYTES = 4096;

  private KeyFile() {}

  /**
   * @param parser throws {@link BadKeyException}
   * @throws BadKeyException if the file cannot be read or the key cannot be used; the message names
   *     the file
   */
  static <T> T read(Path file, Function<String, T> parser) {
    try {
      return parser.apply(CredentialFile.read(file, MAX_BYTES).text());
    } catch (BadTrustFileException e) {
      throw new BadKeyException(String.valueOf(e.getMessage()), e);
    } catch (BadKeyException e) {
      throw new BadKeyException(file + " " + e.getMessage(), e);
    }
  }
}
