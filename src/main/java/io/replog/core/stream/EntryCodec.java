package io.replog.core.stream;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.util.Objects.requireNonNullElse;

import io.replog.core.stream.StreamEntry.Append;
import io.replog.core.stream.StreamEntry.Copy;
import io.replog.core.stream.StreamEntry.Create;
import io.replog.core.stream.StreamEntry.Delete;
import io.replog.core.stream.StreamEntry.Part;
import io.replog.core.stream.StreamEntry.State;
import io.replog.core.stream.StreamEntry.Update;
import io.replog.core.stream.StreamRow.Reader;
import io.replog.core.stream.StreamSettings.Fork;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The fields of each kind of stream entry. This is a stored format: a later release may add fields
 * and kinds, but must not change these. An entry names another by its distance back in the log, so
 * streams survive an import at other sequences.
 */
final class EntryCodec {
  private static final ByteBuffer NO_BODY = ByteBuffer.allocate(0);
  private static final HexFormat HEX = HexFormat.of();
  private static final byte[] CALL = " call=".getBytes(ISO_8859_1);
  private static final byte[] CLOCK_RECORD =
      EntryHeader.of("state", StreamRow.CLOCK, NO_BODY).toPayload();

  private EntryCodec() {}

  /**
   * Encodes the entry that gets the given sequence.
   *
   * @param frameLength the number of entries of the frame if this is its first entry, else 1
   */
  static byte[] encode(StreamEntry entry, long sequence, int frameLength) {
    return encode(entry, sequence, frameLength, null);
  }

  /** Also stores the id of a {@link Call}, as the last field. */
  static byte[] encode(StreamEntry entry, long sequence, int frameLength, @Nullable String callId) {
    EntryHeader header =
        switch (entry) {
          case Create create -> writeRow("create", create.row(), sequence);
          case State state -> writeRow("state", state.row(), sequence);
          case Append append -> writeAppend("append", append, sequence);
          case Copy copy -> writeAppend("copy", copy.append(), sequence);
          case Part part -> EntryHeader.of("part", part.name(), part.text());
          case Update update ->
              writeChange(EntryHeader.of("update", update.name(), NO_BODY), update.change());
          case Delete delete -> EntryHeader.of("delete", delete.name(), NO_BODY);
        };
    header.put("entries", frameLength > 1 ? frameLength : null);
    header.put("call", callId);
    return header.toPayload();
  }

  /** Returns the id of the entry's {@link Call}, or null. It decodes no other field. */
  static @Nullable String callId(byte[] payload) {
    int end = 0;
    while (end < payload.length && payload[end] != '\n') {
      end++;
    }
    int id = end - Call.ID_LENGTH;
    int field = id - CALL.length;
    return field >= 0 && Arrays.equals(payload, field, id, CALL, 0, CALL.length)
        ? new String(payload, id, Call.ID_LENGTH, ISO_8859_1)
        : null;
  }

  static @Nullable StreamEntry decode(long sequence, byte[] payload) {
    try {
      Append usual = AppendDecoder.decode(sequence, payload);
      if (usual != null) {
        return usual;
      }
      EntryHeader header = EntryHeader.parse(payload);
      return switch (header.kind()) {
        case "create" -> new Create(readRow(header, sequence));
        case "state" -> new State(readRow(header, sequence));
        case "append" -> readAppend(header, sequence);
        case "copy" -> new Copy(readAppend(header, sequence));
        case "part" -> new Part(header.name(), header.body());
        case "update" -> new Update(header.name(), readChange(header));
        case "delete" -> new Delete(header.name());
        default -> null;
      };
    } catch (IllegalArgumentException malformed) {
      return null;
    }
  }

  static boolean isClockRecord(byte[] payload) {
    int length = CLOCK_RECORD.length;
    return Arrays.mismatch(payload, CLOCK_RECORD) == length && payload[length] == ' ';
  }

  static int frameLength(byte[] firstPayload) {
    try {
      return Math.clamp(EntryHeader.parse(firstPayload).number("entries"), 1, Integer.MAX_VALUE);
    } catch (IllegalArgumentException malformed) {
      return 1;
    }
  }

  private static EntryHeader writeRow(String kind, StreamRow row, long sequence) {
    EntryHeader out = EntryHeader.of(kind, row.name(), NO_BODY);
    StreamSettings settings = row.settings();
    out.put("id", HEX.toHexDigits(row.id()));
    out.putText("type", settings.contentType());
    out.put("ttl", settings.ttlSeconds());
    out.put("expires", settings.expiresAtMillis());
    out.put("retention", settings.trimmedWithLog() ? "log" : null);
    Fork fork = settings.fork();
    if (fork != null) {
      out.put(
          "fork", Utf8.percentEncode(fork.source()) + "," + fork.offset() + "," + fork.subOffset());
    }
    writeEnd(out, row.end(), row.tail().bytes());
    out.put("frontier", distances(row.tail().frontier(), sequence));
    out.put("first", row.end().n() == 0 ? null : sequence - row.tail().first());
    out.putFlag("closed", row.closed());
    out.putText("seq", row.seq());
    out.putUnlessZero("used", row.usedMillis());
    out.putUnlessZero("forks", row.forks());
    out.putFlag("gone", row.gone());
    row.producers().forEach(producer -> out.put("producer", text(producer)));
    row.readers().forEach(reader -> writeReader(out, reader));
    Caps caps = settings.caps();
    out.put(
        "max", caps.isNone() ? null : caps.appends() + "," + caps.bytes() + "," + caps.seconds());
    out.put("floor", row.front().cut().isNone() ? null : text(row.front().cut()));
    row.front()
        .cohorts()
        .forEach(cohort -> out.put("cohort", text(cohort.end()) + "," + cohort.millis()));
    return out;
  }

  private static StreamRow readRow(EntryHeader in, long sequence) {
    String expires = in.optional("expires");
    String fork = in.optional("fork");
    StreamSettings settings =
        new StreamSettings(
            EntryHeader.decode(in.required("type")),
            in.optional("ttl") == null ? null : in.number("ttl"),
            expires == null ? null : Long.valueOf(expires),
            "log".equals(in.optional("retention")),
            fork == null ? null : fork(fork),
            caps(in.optional("max")));
    Map<String, JobState> jobs = jobs(in);
    Offset end = readEnd(in);
    Tail tail =
        new Tail(
            end,
            EntryHeader.parseNumber(in.required("bytes")),
            sequences(in.optional("frontier"), sequence),
            end.n() == 0 ? 0 : before(sequence, in.required("first")));
    return new StreamRow(
        in.name(),
        HexFormat.fromHexDigits(in.required("id")),
        settings,
        tail,
        in.hasFlag("closed"),
        in.text("seq"),
        in.all("producer").stream().map(EntryCodec::producer).toList(),
        in.all("reader").stream()
            .map(text -> reader(text, jobs))
            .filter(r -> r.offset() != null)
            .toList(),
        in.number("used"),
        in.number("forks"),
        in.hasFlag("gone"),
        sequence,
        new Front(
            requireNonNullElse(floor(in.optional("floor")), Floor.NONE).within(tail),
            settings.caps().seconds() == 0
                ? List.of()
                : in.all("cohort").stream().map(EntryCodec::cohort).toList()));
  }

  private static EntryHeader writeAppend(String kind, Append append, long sequence) {
    EntryHeader out = EntryHeader.of(kind, append.name(), append.text());
    writeEnd(out, append.end(), append.bytes());
    out.put("back", distances(append.links(), sequence));
    out.putUnlessZero("time", Math.max(0, append.timeMillis()));
    writeChange(out, append.change());
    out.putFlag("base64", append.base64());
    out.putUnlessZero("parts", append.parts());
    out.put("trace", append.trace());
    return out;
  }

  private static Append readAppend(EntryHeader in, long sequence) {
    long bytes = EntryHeader.parseNumber(in.required("bytes"));
    List<Long> links = sequences(in.optional("back"), sequence);
    return readAppend(in, readEnd(in), bytes, links, in.number("time"));
  }

  /** Reads the optional fields of an append. */
  static Append readAppend(EntryHeader in, Offset end, long bytes, List<Long> links, long time) {
    long parts = in.number("parts");
    if (links.size() != Tail.linkCount(end.n()) || parts > Integer.MAX_VALUE) {
      throw new IllegalArgumentException("wrong links or parts");
    }
    return new Append(
        in.name(),
        end,
        bytes,
        links,
        readChange(in),
        in.hasFlag("base64"),
        (int) parts,
        in.body(),
        time,
        Traceparent.validOrNull(in.optional("trace")));
  }

  private static EntryHeader writeChange(EntryHeader out, RowChange change) {
    out.put("producer", change.producer() == null ? null : text(change.producer()));
    out.putText("seq", change.seq());
    out.putFlag("closed", change.closed());
    out.putUnlessZero("used", change.usedMillis());
    if (change.reader() != null) {
      writeReader(out, change.reader());
    }
    out.put("floor", change.cut() == null ? null : text(change.cut()));
    return out;
  }

  private static RowChange readChange(EntryHeader in) {
    String producer = in.optional("producer");
    String reader = in.optional("reader");
    return new RowChange(
        in.hasFlag("closed"),
        producer == null ? null : producer(producer),
        in.text("seq"),
        in.number("used"),
        reader == null ? null : reader(reader, jobs(in)),
        floor(in.optional("floor")));
  }

  private static void writeEnd(EntryHeader out, Offset end, long bytes) {
    out.put("n", end.n());
    out.put("bytes", bytes);
    out.put("sum", HEX.toHexDigits(end.sum()));
  }

  private static Offset readEnd(EntryHeader in) {
    return new Offset(
        Long.parseLong(in.required("n")), HexFormat.fromHexDigits(in.required("sum")));
  }

  private static @Nullable String distances(List<Long> sequences, long from) {
    StringJoiner text = new StringJoiner(",");
    sequences.forEach(sequence -> text.add(Long.toString(from - sequence)));
    return sequences.isEmpty() ? null : text.toString();
  }

  private static List<Long> sequences(@Nullable String distances, long from) {
    List<Long> sequences = new ArrayList<>();
    for (int begin = 0; distances != null && begin <= distances.length(); ) {
      int comma = distances.indexOf(',', begin);
      int end = comma < 0 ? distances.length() : comma;
      sequences.add(before(from, distances.substring(begin, end)));
      begin = end + 1;
    }
    return sequences;
  }

  private static long before(long sequence, String distance) {
    long entries = Long.parseLong(distance);
    if (entries < 1) {
      throw new IllegalArgumentException("a link that does not lead back");
    }
    return sequence - entries;
  }

  private static String text(Producer producer) {
    return Utf8.percentEncode(producer.id()) + "," + producer.epoch() + "," + producer.seq();
  }

  private static Producer producer(String text) {
    String[] values = three(text);
    return new Producer(
        EntryHeader.decode(values[0]),
        EntryHeader.parseNumber(values[1]),
        EntryHeader.parseNumber(values[2]));
  }

  /** A job has a field of its own, because 0.12.0 would ignore an entry with a longer reader. */
  private static void writeReader(EntryHeader out, Reader reader) {
    String name = Utf8.percentEncode(reader.name());
    out.put("reader", name + (reader.offset() == null ? "" : "," + reader.offset()));
    if (!reader.job().equals(JobState.NONE)) {
      StringJoiner job = new StringJoiner(",").add(name);
      Arrays.stream(reader.job().toNumbers()).mapToObj(Long::toString).forEach(job::add);
      out.put("job", job);
    }
  }

  private static Reader reader(String text, Map<String, JobState> jobs) {
    String[] values = text.split(",", 2);
    return new Reader(
        EntryHeader.decode(values[0]),
        values.length == 1 ? null : Offset.parse(values[1]),
        jobs.getOrDefault(values[0], JobState.NONE));
  }

  /** Returns the jobs by the encoded names of their readers. */
  private static Map<String, JobState> jobs(EntryHeader in) {
    if (in.optional("job") == null) {
      return Map.of();
    }
    Map<String, JobState> jobs = new HashMap<>();
    for (String text : in.all("job")) {
      int comma = text.indexOf(',');
      JobState job = JobState.of(numbers(text.substring(comma + 1), JobState.NUMBERS));
      jobs.put(text.substring(0, comma), job);
    }
    return Map.copyOf(jobs);
  }

  private static String text(Floor floor) {
    return floor.n() + "," + floor.bytes();
  }

  private static @Nullable Floor floor(@Nullable String text) {
    if (text == null) {
      return null;
    }
    long[] values = numbers(text, 2);
    return new Floor(values[0], values[1]);
  }

  private static Caps caps(@Nullable String text) {
    if (text == null) {
      return Caps.NONE;
    }
    long[] values = numbers(text, 3);
    return new Caps(values[0], values[1], values[2]);
  }

  private static Front.Cohort cohort(String text) {
    long[] values = numbers(text, 3);
    return new Front.Cohort(new Floor(values[0], values[1]), values[2]);
  }

  static long[] numbers(String text, int count) {
    long[] values = Stream.of(text.split(",", -1)).mapToLong(EntryHeader::parseNumber).toArray();
    if (values.length != count) {
      throw new IllegalArgumentException("not " + count + " numbers");
    }
    return values;
  }

  private static Fork fork(String text) {
    String[] values = three(text);
    return new Fork(
        EntryHeader.decode(values[0]), Offset.parse(values[1]), EntryHeader.parseNumber(values[2]));
  }

  private static String[] three(String text) {
    String[] values = text.split(",", -1);
    if (values.length != 3) {
      throw new IllegalArgumentException("not three values");
    }
    return values;
  }
}
