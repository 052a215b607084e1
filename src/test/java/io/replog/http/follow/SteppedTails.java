package io.replog.http.follow;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.netty.channel.embedded.EmbeddedChannel;
import io.replog.core.ReadConcern;
import io.replog.http.read.ReadableLog;
import io.replog.http.response.ChunkPublisher;
import io.replog.http.response.ChunkSource;
import io.replog.http.response.ClientConnection;
import io.replog.http.response.MemoryBudget;
import io.replog.node.api.Node;
import io.replog.node.local.NodeThread;
import io.replog.node.read.IsolationWatch;
import io.replog.node.read.ReadQuery;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;

/** Live streams of one {@link SharedTail} without threads: the test decides what runs when. */
public final class SteppedTails {
  private final Queue<Runnable> readers = new ArrayDeque<>();
  private final MemoryBudget memory = new MemoryBudget(64 << 20);
  private final Node node;
  private final ReadConcern concern;
  private final SharedTail shared;
  private Runnable logListener;

  public SteppedTails(Node real, ReadConcern concern) {
    this.node =
        (Node)
            Proxy.newProxyInstance(
                Node.class.getClassLoader(),
                new Class<?>[] {Node.class},
                (_, method, arguments) -> {
                  if (!method.getName().equals("onAdvance")) {
                    return method.invoke(real, arguments);
                  }
                  logListener = (Runnable) arguments[0];
                  return (Node.Cancellable) () -> {};
                });
    this.concern = concern;
    this.shared = new SharedTail(node, concern, readers::add);
  }

  /** Lets the shared tail see the changes of the log. */
  public void update() {
    logListener.run();
    while (!readers.isEmpty()) {
      readers.remove().run();
    }
  }

  /** Opens a stream at the first entry. */
  public Tail open(long limit, boolean hasSmallBuffers) {
    var client = new ClientConnection(new EmbeddedChannel());
    if (hasSmallBuffers) {
      client.useSmallBuffers();
    }
    var query =
        new ReadQuery(
            1,
            limit,
            concern,
            Duration.ZERO,
            null,
            null,
            null,
            null,
            false,
            ReadQuery.Shown.MESSAGES,
            false);
    var fanOut = new FanOut(client.channel().eventLoop(), node::watermarks);
    var log = new ReadableLog(node, readers::add, readers::add);
    var neverRuns = new NodeThread(client.channel().eventLoop(), System::nanoTime, _ -> {});
    var isolation = new IsolationWatch(node, neverRuns, null, Duration.ZERO);
    var notice = new NoMasterNotice(node, isolation, client);
    var source =
        new TailSource(
            node, log, null, query, null, shared, fanOut, memory.newShare(), notice, client);
    source.opened(new ChunkPublisher(source, client, readers::add));
    return new Tail(source);
  }

  /** A stream and what it has sent. */
  public static final class Tail {
    private final TailSource source;
    private final ByteArrayOutputStream sent = new ByteArrayOutputStream();
    private boolean hasEnded;

    private Tail(TailSource source) {
      this.source = source;
    }

    /** Asks for one chunk, and returns whether the stream may have another. */
    @SuppressWarnings("ReferenceEquality") // the constants are compared by identity
    public boolean step() throws IOException {
      byte[] chunk = source.next();
      if (chunk == null) {
        hasEnded = true;
        return false;
      }
      sent.writeBytes(chunk);
      source.allowLongReads(chunk == ChunkSource.LONG_READ);
      return chunk.length > 0 || chunk == ChunkSource.AGAIN || chunk == ChunkSource.LONG_READ;
    }

    public Tail drain() throws IOException {
      while (step()) {
        // step has recorded the chunk
      }
      return this;
    }

    public String heartbeat() {
      return new String(source.heartbeat(":\n\n".getBytes(UTF_8)), UTF_8);
    }

    public boolean isShared() {
      return source.executor() != null;
    }

    public boolean hasEnded() {
      return hasEnded;
    }

    public String text() {
      return sent.toString(UTF_8);
    }

    public List<Long> sequences() {
      return text()
          .lines()
          .filter(line -> line.startsWith("id: "))
          .map(line -> Long.valueOf(line.substring("id: ".length(), line.indexOf('-'))))
          .toList();
    }
  }
}
