import io.replog.client.NamedStream;
import io.replog.client.Read;
import io.replog.client.ReplogClient;

/**
 * The Java client of bench/clients. Takes a URL, "log" or a stream, and how many messages, values
 * or bytes it has.
 */
void main(String[] args) throws Exception {
  long[] missing = {Long.parseLong(args[2])};
  try (ReplogClient client = new ReplogClient(URI.create(args[0]))) {
    if (args[1].equals("log")) {
      client.read(new Read(0, null, null), _ -> missing[0]--);
    } else {
      client.stream(args[1])
          .read(
              NamedStream.BEGINNING,
              page -> {
                missing[0] -=
                    args[1].equals("bytes") ? page.data().length : page.jsonValues().size();
              });
    }
  }
  System.exit(missing[0] == 0 ? 0 : 1);
}
