import io.replog.client.Claim;
import io.replog.client.NamedStream;
import io.replog.client.NamedStream.AppendOptions;
import io.replog.client.ReplogClient;

final String JSON = "application/json";
final byte[] VALUE = ("{\"text\":\"" + "x".repeat(80) + "\"}").getBytes(StandardCharsets.UTF_8);
final int AT_ONCE = 8;
final int BATCH = 10;

/** The Java process of bench/lifetime, which describes the commands. Takes a URL. */
void main(String[] args) throws Exception {
  try (ReplogClient client = new ReplogClient(URI.create(args[0]));
      ExecutorService threads = Executors.newFixedThreadPool(AT_ONCE)) {
    for (String line; (line = IO.readln()) != null; ) {
      String[] words = line.split(" ");
      List<Callable<Long>> calls = new ArrayList<>();
      for (String item : Arrays.copyOfRange(words, 1, words.length)) {
        calls.add(() -> serve(client, words[0], item.split(",")));
      }
      long sum = 0;
      for (Future<Long> count : threads.invokeAll(calls)) {
        sum += count.get();
      }
      IO.println(sum);
    }
  }
}

long serve(ReplogClient client, String command, String[] item) throws Exception {
  NamedStream stream = client.stream(item[0]);
  AtomicLong count = new AtomicLong();
  switch (command) {
    case "append" -> {
      AppendOptions plain = AppendOptions.NONE;
      stream.appendWith(item.length > 1 ? plain.withKey(item[1]) : plain, JSON, VALUE);
      return 1;
    }
    case "batch" -> {
      try (var producer = stream.producer(JSON)) {
        for (int i = 0; i < BATCH; i++) {
          producer.send(VALUE);
        }
      }
      return BATCH;
    }
    case "read" ->
        stream.read(NamedStream.BEGINNING, page -> count.addAndGet(page.jsonValues().size()));
    case "list" -> client.streams(item[0], _ -> count.incrementAndGet());
    default ->
        client.work(
            item[1],
            item[0],
            Claim.Options.DEFAULT.withLimit(100),
            claim ->
                count.addAndGet(claim.page().jsonValues().size()) < Long.parseLong(item[2])
                    ? Claim.Result.DONE
                    : Claim.Result.DONE_AND_STOP);
  }
  return count.get();
}
