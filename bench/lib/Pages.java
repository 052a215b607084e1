import io.replog.client.ReplogClient;

/** The Java client of bench/chats, like application/pages.mjs. */
void main(String[] args) throws Exception {
  try (ReplogClient client = new ReplogClient(URI.create(args[0]))) {
    for (String line = IO.readln(); line != null; line = IO.readln()) {
      String[] words = line.split(" ", -1);
      int found = 0;
      for (int i = 1; i < words.length; i++) {
        found += client.stream(words[0]).history().before(words[i], 50).appends().size();
      }
      IO.println(found);
    }
  }
}
