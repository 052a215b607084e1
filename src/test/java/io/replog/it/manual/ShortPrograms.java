package io.replog.it.manual;

import java.util.List;

/** The programs of the manual that {@link ShortProgramsIT} runs. */
final class ShortPrograms {
  /**
   * A code block, and what makes it a whole program.
   *
   * @param index counts the blocks of this language under the heading
   * @param frame has the line {@code PROGRAM} in place of the block. Unless the block has imports,
   *     the frame gets a {@code client}, and in Java also {@code standbyUrl}
   * @param output a regular expression for all that the program prints
   */
  record Case(
      String page, String heading, String language, int index, String frame, String output) {
    Case(String page, String heading, String language, String frame, String output) {
      this(page, heading, language, 0, frame, output);
    }

    @Override
    public String toString() {
      return "%s | %s | %s".formatted(page, heading, language);
    }
  }

  /** Each case begins without streams, but with the messages of the cases before it. */
  static final List<Case> ALL =
      List.of(
          // both have the same key, so the log has one message
          new Case(
              "use/recipes.md", "A single file for messages", "python", "PROGRAM", "\\S+ paid"),
          new Case("use/recipes.md", "A single file for messages", "js", "PROGRAM", "\\S+ paid"),
          new Case(
              "reference/runtimes.md",
              "Python under gunicorn",
              "python",
              """
              PROGRAM
              app({}, lambda status, headers: print(status, client.read("chat/42").values))
              """,
              "204 No Content \\[\\{'text': 'Hi'}]"),
          new Case(
              "../README.md",
              "Named streams",
              "python",
              "PROGRAM",
              "(?s).*\\['orders/7', 'stock/lamp'].*shipping \\['lamp']"),
          new Case("use/clients.md", "Node", "js", "PROGRAM", "\\[ \\{ text: 'Hi' } ]"),
          new Case(
              "use/clients.md",
              "Commit several writes",
              "ts",
              """
              await client.append("stock/lamp", { added: 3 }, { create: true });
              const stock = await client.read("stock/lamp");
              PROGRAM
              for (const name of ["stock/lamp", "orders/7"]) console.log((await client.read(name)).values.at(-1));
              """,
              "\\{ reserved: 1 }\n\\{ type: 'placed' }"),
          new Case(
              "use/clients.md",
              "Pages of history",
              "python",
              """
              for number in range(1, 102):
                  client.append("chat/42", number, create=True)
              PROGRAM
              print(*(f"{one.values[0]}-{one.values[-1]}" for one in (page, older, newer)))
              """,
              "52-101 2-51 52-101"),
          new Case(
              "use/clients.md",
              "A producer",
              "python",
              """
              tokens = ["Hel", "lo"]
              PROGRAM
              page = client.read("answers/7")
              print("".join(page.values), page.closed)
              """,
              "Hello True"),
          new Case(
              "use/clients.md",
              "Traces",
              "js",
              """
              import { TracerProvider } from "@opentelemetry/sdk-trace";
              const printer = { onStart() {}, onEnd: (span) => console.log(span.name) };
              openTelemetry.trace.setGlobalTracerProvider(new TracerProvider({ spanProcessors: [printer] }));
              PROGRAM
              await client.append("chat/42", 1, { create: true });
              """,
              "replog\\.append"),
          new Case(
              "use/protocol-clients.md",
              "TypeScript",
              "ts",
              2,
              """
              import { stream } from "@durable-streams/client";
              let tokens = 0;
              const fetchToken = async () => ++tokens;
              await client.append("chat/42", "first", { create: true });
              PROGRAM
              reader.subscribeJson(async ({ items }) => {
                if (items.includes("first")) await client.append("chat/42", "second");
                if (items.includes("second")) console.log("renewed:", tokens > 1);
              });
              """,
              "renewed: true"),
          new Case(
              "use/java.md",
              "Append many messages",
              "java",
              """
              List<String> orders = List.of("tea", "milk");
              PROGRAM
              client.read(new Read(0, null, "majority"), entry -> IO.println(entry.message()));
              """,
              "\\d+\n\\d+\n(paid\n)?tea\nmilk"),
          new Case(
              "use/java.md", "Streams in Java", "java", "PROGRAM", "sending \\{\"to\":\"ann\"}"),
          new Case(
              "use/java.md",
              "Page through a stream",
              "java",
              """
              for (int number = 1; number <= 52; number++) append("chat/42", number);
              PROGRAM
              """,
              "\\S+ \\[1]\n\\S+ \\[2]"),
          new Case(
              "use/java.md",
              "Watch a prefix",
              "java",
              """
              append("chat/42", 1);
              Map<String, ListedStream> chats = new HashMap<>() {
                public ListedStream put(String name, ListedStream chat) {
                  IO.println("put " + name);
                  return super.put(name, chat);
                }
              };
              PROGRAM
              """,
              "put chat/42\nthe list is whole"),
          new Case(
              "use/java.md",
              "Read a feed",
              "java",
              """
              append("orders/7", 1);
              append("orders/8", 2);
              String storedCursor = null;
              PROGRAM
              """,
              "(\\S+ is gone\n)*orders/7 \\[1]\norders/8 \\[2]"),
          new Case(
              "use/java.md",
              "Workers in Java",
              "java",
              "append(\"orders/7\", 1);\nPROGRAM",
              "orders/7 1"),
          new Case(
              "use/java.md",
              "Spring",
              "java",
              """
              append("chat/42", 1);
              class Configuration {
              PROGRAM
              }
              new Configuration().replog().streams("chat/", chat -> IO.println(chat.name()));
              """,
              "chat/42"));

  private ShortPrograms() {}
}
