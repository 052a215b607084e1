import io.replog.client.Failover;
import io.replog.client.NamedStream;
import io.replog.client.Producer;
import io.replog.client.ReplogClient;

/**
 * The Java client of bench/appends: one thread sends messages of 100 bytes through a producer. Each
 * line of the input, such as "messages 3" or "stream 3", starts a run of so many seconds. The
 * process outlives a run, so that its code stays compiled.
 */
void main(String[] args) throws Exception {
  try (ReplogClient client = new ReplogClient(URI.create(args[0]))) {
    NamedStream stream = client.stream("produced", Failover.DEFAULT);
    stream.create("application/json");
    String padding = "x".repeat(88);
    for (String line; (line = IO.readln()) != null; ) {
      double seconds = Double.parseDouble(line.split(" ")[1]);
      if (line.startsWith("stream")) {
        run(
            stream.producer("application/json"),
            number -> ("\"" + number + padding + "\"").getBytes(StandardCharsets.UTF_8),
            seconds);
      } else {
        run(client.producer(Producer.Options.DEFAULT), number -> number + padding + "xx", seconds);
      }
    }
  }
}

/** Prints the figures as JSON. The time ends when the last message is confirmed. */
<T> void run(Producer<T, ?> producer, LongFunction<T> message, double seconds) throws Exception {
  long began = System.nanoTime();
  long sent = 0;
  try (producer) {
    while (System.nanoTime() - began < seconds * 1e9) {
      producer.send(message.apply(1_000_000_000L + sent++));
    }
  }
  IO.println("{\"requests\":" + sent + ",\"seconds\":" + (System.nanoTime() - began) / 1e9 + "}");
}
