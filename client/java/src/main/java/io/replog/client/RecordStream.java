package io.replog.client;

import java.io.IOException;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * Reads records from a response while it arrives. The response contains one record per line or
 * server-sent events.
 */
final class RecordStream implements AutoCloseable {
  /**
   * Enough for a message of 1 MiB in which every byte is escaped (6 characters each), and the other
   * members.
   */
  private static final int MAX_LINE = 7 << 20;

  /** The name of an {@link Event} that stands for an id without data. Its data is that cursor. */
  static final String POSITION = "position";

  private final Transport transport;
  private final Response response;
  private final LineReader lines;

  RecordStream(Transport transport, Response response) {
    this.transport = transport;
    this.response = response;
    this.lines = new LineReader(transport.stream(response), MAX_LINE);
  }

  /** Requests one record per line. */
  static RecordStream lines(Transport node, String pathAndQuery) throws ClientException {
    return open(node, pathAndQuery, "application/x-ndjson");
  }

  /** Requests server-sent events. */
  static RecordStream events(Transport node, String pathAndQuery) throws ClientException {
    return open(node, pathAndQuery, "text/event-stream");
  }

  private static RecordStream open(Transport node, String pathAndQuery, String type)
      throws ClientException {
    Response response = node.get(pathAndQuery, type);
    if (!response.header("Content-Type").startsWith(type)) {
      throw node.errorFrom(response);
    }
    return new RecordStream(node, response);
  }

  /** A server-sent event, or a comment. The name is empty if the server sent none. */
  record Event(String name, String data, boolean isComment) {}

  /** Returns the record in the next non-empty line, or null at the end. */
  @Nullable LogRecord nextLine() throws ClientException {
    String line = line();
    while (line != null && line.isEmpty()) {
      line = line();
    }
    return line == null ? null : record(line);
  }

  /**
   * Returns the next event with data or comment between events, or null at the end. It ignores the
   * id of an event with data, because the data contains it too.
   */
  @Nullable Event nextEvent() throws ClientException {
    String name = "";
    String id = "";
    StringBuilder data = new StringBuilder();
    for (String line = line(); line != null; line = line()) {
      if (line.startsWith("data:")) {
        data.append(data.isEmpty() ? "" : "\n").append(line.substring(5).stripLeading());
        if (data.length() > MAX_LINE) {
          throw transport.badAnswer(response, "an event is longer than 7 MiB");
        }
      } else if (line.startsWith("id:")) {
        id = line.substring(3).strip();
      } else if (line.startsWith("event:")) {
        name = line.substring(6).strip();
      } else if (line.startsWith(":") && name.isEmpty() && data.isEmpty()) {
        return new Event("", line.substring(1).strip(), true);
      } else if (line.isEmpty()) {
        if (!data.isEmpty()) {
          return new Event(name, data.toString(), false);
        } else if (LogRecord.CURSOR.matcher(id).matches()) {
          return new Event(POSITION, id, false);
        }
        name = "";
      }
    }
    return null;
  }

  LogRecord record(String text) throws BadAnswerException {
    LogRecord usual = RecordLine.parse(text);
    return usual == null ? transport.parse(response, text, LogRecord::of) : usual;
  }

  /** Parses the data of an event, like {@link Transport#parse}. */
  <T> T parse(Event event, BiFunction<Json, String, @Nullable T> reader) throws BadAnswerException {
    return transport.parse(response, event.data(), reader);
  }

  /**
   * If the event reports that the log was truncated, returns the cursor of a common entry. Returns
   * null for all other events.
   */
  @Nullable String commonCursor(Event event) throws BadAnswerException {
    return event.name().equals("log-truncated")
        ? parse(event, (json, text) -> json.text("commonCursor"))
        : null;
  }

  private @Nullable String line() throws ClientException {
    try {
      return lines.next();
    } catch (LineReader.TooLongException e) {
      throw transport.badAnswer(response, e.toString());
    } catch (IOException e) {
      throw transport.lostAnswer(e);
    }
  }

  @Override
  public void close() {
    response.close();
  }
}
