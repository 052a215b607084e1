package io.replog.trust;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.replog.tls.CredentialText;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The tokens of clients. Each line of the file is {@code NAME ROLE TOKEN} or {@code NAME ROLE
 * sha256:HEX}. The second form contains only the SHA-256 of the token, so that the file reveals no
 * token. A line may end with {@code streams=PREFIX}. A word that starts with {@code #} begins a
 * comment. A name may have several tokens, so that clients can switch from an old token to a new
 * one.
 *
 * <p>Immutable. This class stores only hashes and compares a presented token with all of them, so
 * that the response time reveals nothing about the tokens.
 */
public final class Tokens {
  /** Maximum size of the file in bytes. */
  public static final int MAX_FILE_BYTES = 1 << 18;

  /** Maximum length of a token in characters. Longer ones are rejected without hashing. */
  public static final int MAX_LENGTH = 1024;

  private static final Logger LOG = LoggerFactory.getLogger(Tokens.class);
  private static final int MIN_LENGTH = 16;
  private static final int MAX_TOKENS = 1000;
  private static final String HASHED = "sha256:";
  private static final Pattern NAME = Pattern.compile("[A-Za-z0-9._@-]{1,64}");
  private static final Pattern TOKEN = Pattern.compile("[A-Za-z0-9._~+/=-]+");
  private static final Pattern HEX = Pattern.compile("[0-9a-fA-F]{64}");

  private static final String STREAMS = "streams=";

  /** No longer than a name. A leading slash or a star would be a mistake that matches nothing. */
  private static final Pattern PREFIX = Pattern.compile("[^/*\\p{Cntrl}][^*\\p{Cntrl}]{0,511}");

  private static final Pattern QUOTED = Pattern.compile("[\"'`“„‘]([^\"'`”“’]*)[\"'`”“’]");

  /** A list of prefixes, a stray quote or a URL would match nothing either. */
  private static final Pattern MISTAKE =
      Pattern.compile("/[,;|/]|^\\[?[\"'`“„‘]|/[\"'`”“’\\]]+,?$");

  /** Unless it is quoted, a last segment with a comma is a list too: {@code chat-,job-}. */
  private static final Pattern LIST = Pattern.compile(",[^/]+$");

  /**
   * The client to which a token belongs, and its role.
   *
   * @param streams the token reaches only the streams whose names begin with this; null for no
   *     limit
   */
  public record Holder(String name, Role role, @Nullable String streams) {}

  private record Line(Holder holder, ByteBuffer hash) {}

  private final List<Line> lines;

  private Tokens(List<Line> lines) {
    this.lines = List.copyOf(lines);
  }

  /**
   * Parses the text of a token file.
   *
   * @throws BadTrustFileException for the first invalid line, with its number and the expected
   *     format
   */
  public static Tokens parse(String text) {
    List<Line> lines = new ArrayList<>();
    Set<ByteBuffer> seen = new HashSet<>();
    int number = 0;
    for (String raw : text.lines().toList()) {
      number++;
      String line = withoutComment(raw);
      if (line.isEmpty()) {
        continue;
      }
      Line read = line(line.split("\\s+"), number);
      if (!seen.add(read.hash())) {
        throw new BadTrustFileException("line " + number + ": duplicate token");
      }
      lines.add(read);
      if (lines.size() > MAX_TOKENS) {
        throw new BadTrustFileException("more than " + MAX_TOKENS + " tokens");
      }
    }
    // an empty file may be incomplete; a file with only a comment is intentional
    if (lines.isEmpty() && text.indexOf('#') < 0) {
      throw new BadTrustFileException(
          "no token; a line must be NAME ROLE TOKEN. To allow no client, write a line that starts"
              + " with #");
    }
    return new Tokens(lines);
  }

  /**
   * Parses a client's file, which has one token and any comments.
   *
   * @throws BadTrustFileException if the text has anything else
   */
  public static String single(String text) {
    List<String> lines = withoutComments(text);
    if (lines.size() != 1 || !TOKEN.matcher(lines.getFirst()).matches()) {
      throw new BadTrustFileException(
          "must contain only one token, without a name or role: letters, digits or characters of"
              + " -._~+/=");
    }
    return lines.getFirst();
  }

  /** Returns the lines that have more than a comment, each without its comment. */
  static List<String> withoutComments(String text) {
    return text.lines().map(Tokens::withoutComment).filter(line -> !line.isEmpty()).toList();
  }

  /** Removes surrounding space, and a comment: a word that begins with {@code #}, and the rest. */
  static String withoutComment(String line) {
    return CredentialText.withoutComment(line);
  }

  /** Returns those of these tokens that a valid line of the text lists with the same holder. */
  public Tokens retainListed(String text) {
    Set<Line> listed = new HashSet<>();
    for (String raw : text.lines().toList()) {
      try {
        listed.add(line(withoutComment(raw).split("\\s+"), 0));
      } catch (BadTrustFileException _) {
        // an invalid line lists no token, and the caller has logged why
      }
    }
    return new Tokens(lines.stream().filter(listed::contains).toList());
  }

  private static Line line(String[] words, int number) {
    if (words.length != 3 && !(words.length == 4 && words[3].startsWith(STREAMS))) {
      throw invalid(
          number,
          "must be NAME ROLE TOKEN or NAME ROLE sha256:HEX, and may end with streams=PREFIX");
    }
    if (!NAME.matcher(words[0]).matches()) {
      throw invalid(number, "the name must be 1 to 64 letters, digits, '.', '_', '@' or '-'");
    }
    Role role =
        Role.of(words[1])
            .orElseThrow(
                () -> invalid(number, "the role must be metrics, read, append or operate"));
    String streams = words.length == 3 ? null : prefix(words[3], words[0], role, number);
    return new Line(new Holder(words[0], role, streams), ByteBuffer.wrap(hash(words[2], number)));
  }

  private static String prefix(String word, String name, Role role, int number) {
    String prefix = word.substring(STREAMS.length());
    Matcher quoted = QUOTED.matcher(prefix);
    boolean isQuoted = quoted.matches() && PREFIX.matcher(quoted.group(1)).matches();
    if (isQuoted) {
      prefix = quoted.group(1);
    }
    if (!PREFIX.matcher(prefix).matches()) {
      throw invalid(
          number, "streams= needs the beginning of names, without /v1/stream/ or *: streams=chat/");
    }
    if (MISTAKE.matcher(prefix).find() || (!isQuoted && LIST.matcher(prefix).find())) {
      // the previous version accepts such a line, so it must not stop an upgraded node
      LOG.warn(
          "the token {} reaches only names that begin with the whole text {} because streams= takes"
              + " one prefix, and no list or URL. Give each prefix a token of its own",
          name,
          prefix);
    }
    if (role != Role.READ && role != Role.APPEND) {
      throw invalid(number, "a token with streams= must have the role read or append");
    }
    return prefix;
  }

  private static byte[] hash(String token, int number) {
    if (token.startsWith(HASHED)) {
      String hex = token.substring(HASHED.length());
      if (!HEX.matcher(hex).matches()) {
        throw invalid(number, "sha256: must be followed by 64 hex digits");
      }
      byte[] hash = HexFormat.of().parseHex(hex);
      if (MessageDigest.isEqual(hash, Digests.sha256(new byte[0]))) {
        throw invalid(number, "this is the hash of an empty text; hash the token instead");
      }
      return hash;
    }
    if (token.length() < MIN_LENGTH
        || token.length() > MAX_LENGTH
        || !TOKEN.matcher(token).matches()) {
      throw invalid(
          number,
          "a token must be %d to %d letters, digits or characters of -._~+/="
              .formatted(MIN_LENGTH, MAX_LENGTH));
    }
    return Digests.sha256(token.getBytes(UTF_8));
  }

  private static BadTrustFileException invalid(int number, String why) {
    return new BadTrustFileException("line " + number + ": " + why);
  }

  /** Number of tokens. */
  public int size() {
    return lines.size();
  }

  /**
   * Returns the holder of a token, null if the token is unknown. Takes the same time for every
   * token.
   */
  @SuppressWarnings("ByteBufferBackingArray") // each buffer wraps a whole array
  public @Nullable Holder holder(String presented) {
    if (presented.length() < MIN_LENGTH || presented.length() > MAX_LENGTH) {
      return null;
    }
    byte[] hash = Digests.sha256(presented.getBytes(UTF_8));
    Holder found = null;
    for (Line line : lines) {
      if (MessageDigest.isEqual(line.hash().array(), hash)) {
        found = line.holder();
      }
    }
    return found;
  }
}
