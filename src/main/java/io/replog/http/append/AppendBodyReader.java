package io.replog.http.append;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.replog.config.Spelling;
import io.replog.core.FrameCodec;
import io.replog.core.WriteConcern;
import io.replog.http.problem.Problem;
import io.replog.http.problem.Problem.Kind;
import io.replog.http.problem.ProblemException;
import io.replog.http.request.AppendHeaders;
import io.replog.http.request.QueryParameters;
import io.replog.http.request.RequestBody;
import io.replog.http.request.StrictJsonReader;
import io.replog.text.Mark;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonToken;

/**
 * Parses the body and the query parameters of an append request. Its errors name the invalid field
 * or parameter.
 */
public final class AppendBodyReader {
  /** Longest accepted {@code timeoutMs}. */
  static final Duration MAX_TIMEOUT = Duration.ofDays(1);

  /**
   * Most messages in one batch. Without this limit an 8 MiB body could hold millions of empty
   * messages, and each message takes about 200 bytes of memory on every node until it is
   * replicated.
   */
  static final int MAX_MESSAGES = 100_000;

  /** Most elements of {@code keys}. The node's thread builds a frame for each in one turn. */
  private static final int MAX_KEYS = 1000;

  /** Query parameters that a JSON body may have too. */
  static final List<String> OPTIONS =
      List.of("w", "j", "timeoutMs", "expectedSequence", "write_concern", "writeConcern", "wc");

  /** Query parameter for clients that take only status 200 for a success: {@code status=200}. */
  static final String STATUS = "status";

  /** Query parameter that names the {@link AppendFormat}, whatever the media type is. */
  static final String BODY = "body";

  /** Query parameter with which {@code replog import} sends the entries of stream frames. */
  static final String IMPORT = "import";

  /** Allowed query parameters. */
  static final List<String> PARAMETERS =
      Stream.concat(OPTIONS.stream(), Stream.of(STATUS, BODY, IMPORT)).toList();

  private static final List<String> MEMBERS =
      Stream.concat(Stream.of("message", "msg", "messages", "key", "keys"), OPTIONS.stream())
          .toList();
  private static final Pattern MESSAGE_FIELD =
      Pattern.compile("[{,]\\s*+\"?(?:message|msg|messages)\"?\\s*+:");
  private static final String ALLOWED_CONCERN =
      "must be a whole number from 1 to %d, \"majority\", \"all\" or \"certified\""
          .formatted(WriteConcern.MAX_COPIES);

  private final List<byte[]> payloads = new ArrayList<>(1);
  private final List<@Nullable String> keys = new ArrayList<>();
  private boolean isBatch;

  /** Name of the JSON field that had the messages, null before that field was read. */
  private @Nullable String messageMember;

  private @Nullable WriteConcern concern;
  private @Nullable Boolean journal;
  private @Nullable Duration timeout;
  private @Nullable Long expectedSequence;
  private @Nullable String key;

  private AppendBodyReader() {}

  /**
   * Parses a request.
   *
   * @param options the query parameters, of which only {@link #PARAMETERS} are allowed
   * @throws ProblemException if the request is not valid
   */
  public static AppendBody read(byte[] bytes, AppendFormat format, QueryParameters options) {
    AppendBodyReader reader = new AppendBodyReader();
    for (String name : options.names()) {
      reader.readParameter(name, options);
    }
    reader.readBody(bytes, format);
    if (reader.concern instanceof WriteConcern.Certified) {
      reader.requireJournal();
    }
    return new AppendBody(
        reader.payloads,
        reader.isBatch,
        reader.concern,
        reader.journal,
        reader.timeout,
        reader.expectedSequence,
        reader.key,
        reader.keys);
  }

  static boolean isImport(QueryParameters options) {
    return options.has(IMPORT) && options.bool(IMPORT);
  }

  private void readBody(byte[] bytes, AppendFormat format) {
    switch (format) {
      case OBJECT -> {
        StrictJsonReader.read(bytes, MEMBERS, "; " + AppendFormat.OTHER_BODIES, this::readMember);
        if (messageMember == null) {
          throw ProblemException.invalid("one of message, msg and messages is required");
        }
      }
      case OBJECT_OR_TEXT -> {
        rejectQuotedObject(bytes);
        boolean isObject = beginsWithBrace(bytes);
        readBody(bytes, isObject ? AppendFormat.OBJECT : AppendFormat.RAW);
        if (!isObject && isValidObject(FormFields.asJson(bytes, MEMBERS, "messages"))) {
          throw wrongMediaType("a form (application/x-www-form-urlencoded), which is not decoded");
        }
      }
      case TEXT -> {
        readBody(bytes, AppendFormat.RAW);
        if (beginsWithBrace(bytes) && isValidObject(bytes)) {
          throw wrongMediaType("text/plain, which is not parsed");
        }
      }
      case RAW, CLOUD_EVENT -> {
        RequestBody.requireUtf8(bytes);
        payloads.add(StrictJsonReader.limited(bytes));
      }
      case LINES -> readLines(bytes, false);
      case BASE64_LINES -> readLines(bytes, true);
      case ARRAY -> StrictJsonReader.elements(bytes, this::addToBatch);
    }
  }

  private static boolean isValidObject(byte @Nullable [] json) {
    if (json == null) {
      return false;
    }
    try {
      new AppendBodyReader().readBody(json, AppendFormat.OBJECT);
      return true;
    } catch (ProblemException anotherText) {
      return false;
    }
  }

  /** The node would store such a body whole, and its key and write concern would have no effect. */
  private static ProblemException wrongMediaType(String sentAs) {
    return ProblemException.invalid(
        ("the body is an append, but was sent as %s; send it as JSON with Content-Type:"
                + " application/json. To store the whole body as one message, add ?body=raw to the"
                + " URL")
            .formatted(sentAs));
  }

  /** cmd.exe passes the single quotes of a curl line on, and removes the double quotes. */
  private static void rejectQuotedObject(byte[] bytes) {
    if (bytes.length < 2
        || bytes.length > FrameCodec.MAX_PAYLOAD
        || bytes[0] != '\''
        || bytes[1] != '{') {
      return;
    }
    String body = new String(bytes, UTF_8).stripTrailing();
    if (body.endsWith("}'") && MESSAGE_FIELD.matcher(body).find()) {
      throw ProblemException.invalid(
          "the body is wrapped in single quotes, which cmd.exe does not remove; there, write -d"
              + " \"{\\\"message\\\":\\\"text\\\"}\". To store this text as it is, send it with"
              + " Content-Type: text/plain");
    }
  }

  private static boolean beginsWithBrace(byte[] bytes) {
    int first = Mark.lengthInUtf8(bytes);
    while (first < bytes.length && " \t\r\n".indexOf(bytes[first]) >= 0) {
      first++;
    }
    return first < bytes.length && bytes[first] == '{';
  }

  private void readLines(byte[] bytes, boolean isBase64) {
    boolean isUtf8 = !isBase64 && RequestBody.isUtf8(bytes);
    int start = 0;
    for (int number = 1; start < bytes.length; number++) {
      int end = start;
      while (end < bytes.length && bytes[end] != '\n') {
        end++;
      }
      int length = end > start && bytes[end - 1] == '\r' ? end - 1 - start : end - start;
      byte[] line = Arrays.copyOfRange(bytes, start, start + length);
      int mark = Mark.lengthInUtf8(line);
      if (length > mark) {
        line = mark == 0 ? line : Arrays.copyOfRange(line, mark, length);
        line = isBase64 ? fromBase64(line, number) : line;
        if (!isUtf8 && !RequestBody.isUtf8(line)) {
          throw invalidLine(number, "UTF-8");
        }
        addToBatch(StrictJsonReader.limited(line));
      }
      start = end + 1;
    }
    if (payloads.isEmpty()) {
      throw ProblemException.invalid("the body must have at least one line that is not empty");
    }
  }

  private static byte[] fromBase64(byte[] line, int number) {
    try {
      return Base64.getDecoder().decode(line);
    } catch (IllegalArgumentException e) {
      throw invalidLine(number, "Base64: " + e.getMessage());
    }
  }

  private static ProblemException invalidLine(int number, String expected) {
    return new ProblemException(
        Problem.invalid("line " + number + " of the body is not " + expected).with("line", number));
  }

  private void addToBatch(byte[] payload) {
    if (payloads.size() == MAX_MESSAGES) {
      throw new ProblemException(
          new Problem(Kind.TOO_LARGE, "a batch may have at most " + MAX_MESSAGES + " messages")
              .with("allowed", MAX_MESSAGES));
    }
    payloads.add(payload);
    isBatch = true;
  }

  private void readParameter(String name, QueryParameters options) {
    switch (name) {
      case "j" -> journal = options.bool(name);
      case "timeoutMs" ->
          timeout = Duration.ofMillis(options.wholeNumber(name, 0, MAX_TIMEOUT.toMillis(), 0));
      case "expectedSequence" -> expectedSequence = options.wholeNumber(name, 1, Long.MAX_VALUE, 1);
      case STATUS, BODY, IMPORT -> {} // no options of the append
      default -> {
        rejectRepeated(concern, name);
        concern = concern("parameter ", name, String.valueOf(options.text(name)));
      }
    }
  }

  private static void rejectRepeated(@Nullable Object earlier, String name) {
    if (earlier != null) {
      throw ProblemException.invalid(
          "\"%s\" is given a second time; give it once, in the body or as a query parameter"
              .formatted(name));
    }
  }

  private void readMember(String name, StrictJsonReader value) {
    switch (name) {
      case "message", "msg" -> {
        setMessageMember(name);
        payloads.add(value.payload());
      }
      case "messages" -> {
        setMessageMember(name);
        readMessages(value);
      }
      case "key" -> key = AppendHeaders.checkedKey(new String(value.payload(), UTF_8));
      case "keys" -> readKeys(value);
      case "w", "write_concern", "writeConcern", "wc" -> {
        rejectRepeated(concern, name);
        concern = concern("", name, value.keyword());
      }
      case "j" -> {
        rejectRepeated(journal, name);
        journal = value.bool();
      }
      case "timeoutMs" -> {
        rejectRepeated(timeout, name);
        timeout = Duration.ofMillis(value.wholeNumber(0, MAX_TIMEOUT.toMillis()));
      }
      case "expectedSequence" -> {
        rejectRepeated(expectedSequence, name);
        expectedSequence = value.wholeNumber(1, Long.MAX_VALUE);
      }
      default -> throw new IllegalStateException("unknown member: " + name);
    }
  }

  /**
   * A node signs an entry only after fsync, so "certified" implies "j", whatever the default is.
   */
  private void requireJournal() {
    if (Boolean.FALSE.equals(journal)) {
      throw ProblemException.invalid("\"j\" must be true if \"w\" is \"certified\"");
    }
    journal = true;
  }

  private void setMessageMember(String name) {
    if (messageMember != null) {
      throw ProblemException.invalid(
          "\"%s\" and \"%s\" are both given; only one of \"message\", \"msg\" and \"messages\" is allowed"
              .formatted(messageMember, name));
    }
    messageMember = name;
  }

  private void readMessages(StrictJsonReader value) {
    if (value.token() != JsonToken.START_ARRAY) {
      throw value.invalidValue("must be a list of strings");
    }
    while (value.next() != JsonToken.END_ARRAY) {
      addToBatch(value.payload());
    }
    if (payloads.isEmpty()) {
      throw value.invalidValue("must have at least one message");
    }
  }

  private void readKeys(StrictJsonReader value) {
    if (value.token() == JsonToken.START_ARRAY) {
      while (keys.size() <= MAX_KEYS && value.next() != JsonToken.END_ARRAY) {
        boolean isNull = value.token() == JsonToken.VALUE_NULL;
        keys.add(isNull ? null : AppendHeaders.checkedKey(value.text()));
      }
    }
    if (keys.isEmpty() || keys.size() > MAX_KEYS) {
      throw value.invalidValue("must be a list of 1 to " + MAX_KEYS + " strings or nulls");
    }
  }

  private static WriteConcern concern(String place, String name, String text) {
    return switch (text.strip().toLowerCase(Locale.ROOT)) {
      case "majority" -> new WriteConcern.Majority();
      case "all" -> new WriteConcern.All();
      case "certified" -> new WriteConcern.Certified();
      default -> {
        long copies = Spelling.wholeNumber(text).orElse(0L);
        if (copies < 1 || copies > WriteConcern.MAX_COPIES) {
          throw ProblemException.invalid("%s\"%s\" %s".formatted(place, name, ALLOWED_CONCERN));
        }
        yield new WriteConcern.Copies((int) copies);
      }
    };
  }
}
