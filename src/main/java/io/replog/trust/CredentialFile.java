package io.replog.trust;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.replog.tls.CredentialText;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Function;

/**
 * The content of a file with secrets, tokens, keys or certificates. Nodes and commands read all
 * such files through this class, so that it does not matter which editor has saved a file.
 *
 * @param text what an editor shows: no byte-order mark or other invisible character, plain spaces,
 *     and LF as the line end
 * @param verbatim the bytes as UTF-8, for {@link ClusterAuthority}
 */
public record CredentialFile(Path path, String text, String verbatim) {
  /**
   * Reads a file in UTF-8 or UTF-16.
   *
   * @throws BadTrustFileException if the file is unreadable or too long; the message names the file
   */
  public static CredentialFile read(Path path, int maxBytes) {
    try (InputStream in = Files.newInputStream(path)) {
      byte[] bytes = in.readNBytes(maxBytes + 1);
      if (bytes.length > maxBytes) {
        throw new BadTrustFileException(path + " has more than " + maxBytes + " bytes");
      }
      return new CredentialFile(path, CredentialText.of(bytes), new String(bytes, UTF_8));
    } catch (IOException e) {
      throw new BadTrustFileException("cannot read " + path + ": " + e, e);
    }
  }

  /** Parses the text, and adds the file's name to a {@link BadTrustFileException} of the parser. */
  public <T> T parse(Function<String, T> parser) {
    try {
      return parser.apply(text);
    } catch (BadTrustFileException e) {
      throw e.in(path.toString());
    }
  }

  /** Hides the content. */
  @Override
  public String toString() {
    return path.toString();
  }
}
