import static java.nio.charset.StandardCharsets.UTF_8;

import io.replog.client.NamedStream;
import io.replog.client.ReplogClient;
import java.net.URI;
import java.util.concurrent.FutureTask;

/**
 * Appends 0, 1, 2, ... to a stream through the Java library, and follows it. Ends at the first
 * failure. The appends have no key, so the library repeats none whose response is lost.
 */
public final class JavaClient {
  public static void main(String[] args) throws Exception {
    try (ReplogClient client = new ReplogClient(URI.create(args[0]))) {
      NamedStream stream = client.stream("libraries/java");
      stream.create("application/json");
      var follower =
          new FutureTask<>(
              () ->
                  stream.follow(
                      NamedStream.BEGINNING,
                      page -> {
                        page.jsonValues().forEach(value -> System.out.println("got " + value));
                        return true;
                      }));
      Thread.ofPlatform().daemon().start(follower);
      for (int count = 0; !follower.isDone(); count++) {
        stream.append("application/json", Integer.toString(count).getBytes(UTF_8));
        System.out.println("appended " + count);
        Thread.sleep(500);
      }
      follower.get();
    }
  }
}
