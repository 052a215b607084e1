import io.replog.client.ClientException;
import io.replog.client.FeedChange;
import io.replog.client.FeedOptions;
import io.replog.client.FeedPage;
import io.replog.client.NamedStream;
import io.replog.client.ReplogClient;
import redis.clients.jedis.DefaultJedisClientConfig;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.StreamEntryID;
import redis.clients.jedis.params.XReadParams;

// The Java side of bench/feed, which describes the tasks and the protocol.

long count;

void main() throws ClientException {
  for (String line; (line = IO.readln()) != null; count = 0) {
    String[] words = line.split(" ");
    String name = words[2];
    long wanted = Long.parseLong(words[3]);
    try (var client = new ReplogClient(URI.create("http://127.0.0.1:" + words[1]))) {
      switch (words[0]) {
        case "xread" -> xread(Integer.parseInt(words[1]), name, wanted);
        case "rebuild" -> {
          client.feed(
              name,
              FeedOptions.DEFAULT.withFollow(false),
              page -> {
                count += valuesIn(page);
                return true;
              });
          IO.println(count);
        }
        case "feed" ->
            client.feed(name, FeedOptions.DEFAULT, page -> report(valuesIn(page)) < wanted);
        case "follow" ->
            client.stream(name + "s")
                .follow(NamedStream.BEGINNING, page -> report(page.jsonValues().size()) < wanted);
        default -> throw new IllegalArgumentException("unknown task " + words[0]);
      }
    }
  }
}

int valuesIn(FeedPage page) {
  return page.changes().stream()
      .mapToInt(
          change -> change instanceof FeedChange.Appended append ? append.jsonValues().size() : 0)
      .sum();
}

long report(int values) {
  for (int i = 0; i < values; i++) {
    IO.println(++count);
  }
  return count;
}

void xread(int port, String key, long wanted) {
  try (var redis =
      new Jedis(
          "127.0.0.1",
          port,
          DefaultJedisClientConfig.builder()
              .serverDefaultProtocol()
              .timeoutMillis(60_000)
              .build())) {
    for (var last = new StreamEntryID(); count < wanted; ) {
      var entries =
          redis
              .xread(XReadParams.xReadParams().count(10_000), Map.of(key, last))
              .getFirst()
              .getValue();
      count += entries.stream().filter(entry -> !entry.getFields().get("v").isEmpty()).count();
      last = entries.getLast().getID();
    }
  }
  IO.println(count);
}
