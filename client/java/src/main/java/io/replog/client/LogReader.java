package io.replog.client;

import io.replog.client.Retries.Kind;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintWriter;
import java.io.Reader;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Reads and follows the messages of the log, or with {@link #showEntries} all its entries.
 * Thread-safe.
 */
public final class LogReader {
  private static final int COPIED_AT_ONCE = 1 << 16;

  private final ReplogClient client;
  private final Retries retries;
  private final ReadFilter filter;

  LogReader(ReplogClient client, Retries retries, ReadFilter filter) {
    this.client = client;
    this.retries = retries;
    this.filter = filter;
  }

  /**
   * Returns a reader that {@link #showEntries} lets pass over the stream entries that compaction
   * has removed. It never passes over a message.
   */
  public LogReader sparse() {
    return new LogReader(client, retries, new ReadFilter(true, filter.show()));
  }

  /**
   * Returns a reader that leaves out the entries of streams and of compaction, and passes over
   * holes, as by default. Limits count only messages.
   */
  public LogReader showMessages() {
    return new LogReader(client, retries, new ReadFilter(filter.isSparse(), "messages"));
  }

  /**
   * Returns a reader that also gets the entries of streams and of compaction. Their text is empty
   * below the role operate. At a hole, a read throws {@link ProblemException} with status 410,
   * unless the reader is {@link #sparse}.
   */
  public LogReader showEntries() {
    return new LogReader(client, retries, new ReadFilter(filter.isSparse(), "entries"));
  }

  /** See {@link ReplogClient#read(Read, Consumer)}. */
  public void read(Read wanted, Consumer<LogRecord> each) throws ClientException {
    read(wanted, null, each);
  }

  /** See {@link ReplogClient#read(Read, Instant, Consumer)}. */
  public void read(Read wanted, @Nullable Instant since, Consumer<LogRecord> each)
      throws ClientException {
    retries.spans().run("read_messages", null, () -> readAll(wanted, since, each));
  }

  private void readAll(Read wanted, @Nullable Instant since, Consumer<LogRecord> each)
      throws ClientException {
    Read[] rest = {wanted};
    String concern = wanted.concernAt(since);
    Retries.Call call = retries.call(Kind.READ);
    call.send(
        node -> {
          try (RecordStream records =
              RecordStream.lines(node, rest[0].pathAndQuery(since, filter))) {
            for (LogRecord record = records.nextLine();
                record != null;
                record = records.nextLine()) {
              each.accept(record);
              call.onProgress(Kind.READ);
              Read remaining = rest[0].remainingAfter(record, concern);
              if (remaining == null) {
                break; // another program could send more entries than the limit
              }
              rest[0] = remaining;
            }
            return true;
          }
        });
  }

  /** See {@link ReplogClient#copyTo(Read, Instant, PrintWriter)}. */
  public void copyTo(Read read, @Nullable Instant since, PrintWriter out) throws ClientException {
    copy(read.pathAndQuery(since, filter), out);
  }

  /** Copies a JSON list that begins with the last entries. */
  public void copyLastTo(long count, long limit, @Nullable String concern, PrintWriter out)
      throws ClientException {
    copy(pathOfLast(count, limit, concern), out);
  }

  private void copy(String path, PrintWriter out) throws ClientException {
    retries.spans().run("read_messages", null, () -> copyBody(path, out));
  }

  private void copyBody(String path, PrintWriter out) throws ClientException {
    record Opened(Transport node, Response response) {}
    Opened opened =
        retries.send(Kind.READ, node -> new Opened(node, node.get(path, "application/json")));
    try (Reader body =
        new InputStreamReader(opened.node.stream(opened.response), StandardCharsets.UTF_8)) {
      char[] part = new char[COPIED_AT_ONCE];
      for (int n = body.read(part); n >= 0 && !out.checkError(); n = body.read(part)) {
        out.write(part, 0, n);
      }
    } catch (IOException e) {
      throw opened.node.lostAnswer(e);
    }
  }

  /** See {@link ReplogClient#tail}. */
  public void tail(long from, @Nullable String concern, TailListener listener)
      throws ClientException {
    new LogFollower(client, retries, from, null, concern, filter, listener).run();
  }

  /** See {@link ReplogClient#tailSince}. */
  public void tailSince(Instant since, @Nullable String concern, TailListener listener)
      throws ClientException {
    new LogFollower(client, retries, 0, since, concern, filter, listener).run();
  }

  /** See {@link ReplogClient#startOfLast}. */
  public long startOfLast(long count, @Nullable String concern) throws ClientException {
    String path = pathOfLast(count, 1, concern);
    Retries.Attempt<Long> attempt =
        node -> {
          try (RecordStream records = RecordStream.lines(node, path)) {
            LogRecord first = records.nextLine();
            return first == null ? 0L : first.sequence();
          }
        };
    return retries.spans().call("start_of_last", null, _ -> retries.send(Kind.READ, attempt));
  }

  private String pathOfLast(long count, long limit, @Nullable String concern) {
    return "/messages?last="
        + count
        + "&limit="
        + limit
        + filter.parameters()
        + (concern == null ? "" : "&concern=" + concern);
  }
}
