import com.sun.management.OperatingSystemMXBean;
import io.replog.client.Append;
import io.replog.client.Claim;
import io.replog.client.NamedStream;
import io.replog.client.Read;
import io.replog.client.ReplogClient;
import io.replog.client.Wait;
import io.replog.client.Worker;
import io.replog.client.Write;
import java.lang.management.ManagementFactory;
import redis.clients.jedis.DefaultJedisClientConfig;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.StreamEntryID;
import redis.clients.jedis.params.XReadParams;

// The Java side of bench/calls, which describes the calls and the protocol. Each caller is a platform thread.

static final String JSON = "application/json";
static final String TEXT = "{\"text\":\"" + "x".repeat(100) + "\"}";
static final byte[] VALUE = TEXT.getBytes(StandardCharsets.UTF_8);
static final int JOBS = 2000;
static final int MESSAGES = 10_000;

final OperatingSystemMXBean process = (OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean();
final ExecutorService threads = Executors.newCachedThreadPool(Thread.ofPlatform().daemon().factory());
final AtomicLong names = new AtomicLong();
final List<Future<?>> followers = new ArrayList<>();
final List<Jedis> connections = new ArrayList<>();
ReplogClient client;
int redisPort;

interface Call {
  void run() throws Exception;
}

void main(String[] args) throws Exception {
  client = new ReplogClient(URI.create(args[0]));
  redisPort = Integer.parseInt(args[1]);
  for (String line; (line = IO.readln()) != null; ) {
    String[] words = line.split(" ");
    String call = words[1];
    int callers = Integer.parseInt(words[2]);
    if (List.of("work", "queue", "finish", "defer", "park").contains(call)) {
      IO.println(work(call, callers, words[4]));
      continue;
    }
    List<Call> calls = new ArrayList<>();
    for (int i = 0; i < callers; i++) {
      calls.add(words[0].equals("replog") ? ofReplog(call, i, words[4]) : ofRedis(call, i, words[4]));
    }
    String figures = measure(() -> repeat(calls, Double.parseDouble(words[3])) * (call.equals("messages") ? MESSAGES : 1));
    followers.forEach(follower -> follower.cancel(true));
    followers.clear();
    connections.forEach(Jedis::close);
    connections.clear();
    IO.println(figures);
  }
  client.close();
}

String measure(Callable<Long> run) throws Exception {
  long beganNanos = System.nanoTime();
  long cpuNanos = process.getProcessCpuTime();
  long count = run.call();
  return count * 1e9 / (System.nanoTime() - beganNanos) + " " + (process.getProcessCpuTime() - cpuNanos) / 1e3 / count;
}

long repeat(List<Call> calls, double seconds) throws Exception {
  long endNanos = System.nanoTime() + (long) (seconds * 1e9);
  var loops = calls.stream().<Callable<Long>>map(call -> () -> {
    long count = 0;
    do {
      call.run();
      count++;
    } while (System.nanoTime() < endNanos);
    return count;
  }).toList();
  long total = 0;
  for (var count : threads.invokeAll(loops)) {
    total += count.get();
  }
  return total;
}

/** Leaves the end of the worker out of the time, because the worker lets its last claim wait. */
String work(String call, int concurrency, String prefix) throws Exception {
  var options = Worker.Options.DEFAULT.withConcurrency(concurrency).withClaims(Claim.Options.DEFAULT.withLimit(1));
  var unhandled = new CountDownLatch(JOBS);
  Worker worker = client.worker("bench", prefix, options, job -> {
    unhandled.countDown();
    switch (call) {
      case "finish" -> job.finish(List.of(appendTo(names.incrementAndGet() % 256)));
      case "defer" -> throw Wait.delay(Duration.ofDays(1));
      case "park" -> throw Wait.park("bench");
      default -> {}
    }
    return Claim.Result.DONE;
  });
  var run = new FutureTask<>(() -> {
    worker.run();
    return null;
  });
  String figures = measure(() -> {
    threads.execute(run);
    while (!unhandled.await(1, TimeUnit.SECONDS) || client.pools().show("bench", prefix).value().appends() > 0) {
      if (run.isDone()) {
        run.get();
      }
    }
    return (long) JOBS;
  });
  worker.drain(Duration.ZERO);
  run.get();
  return figures;
}

Write appendTo(long number) {
  return Write.append("calls/" + number, NamedStream.AppendOptions.NONE, JSON, VALUE);
}

Call ofReplog(String call, int caller, String prefix) {
  NamedStream own = client.stream("calls/" + caller);
  NamedStream read = client.stream("short/" + caller);
  var creating = NamedStream.AppendOptions.NONE.withCreate(true);
  return switch (call) {
    case "append" -> () -> own.append(JSON, VALUE);
    case "add" -> () -> client.stream(prefix + names.incrementAndGet()).appendWith(creating, JSON, VALUE);
    case "commit" -> () -> client.commit(List.of(appendTo(caller), appendTo(255 - caller)));
    case "read" -> () -> read.read(NamedStream.BEGINNING, page -> page.jsonValues());
    case "last" -> () -> read.readLast(10, page -> page.jsonValues());
    case "info" -> read::info;
    case "message" -> () -> client.append(Append.of(TEXT).withW("majority"));
    case "messages" -> () -> client.read(new Read(1, (long) MESSAGES, null), _ -> {});
    case "follow" -> {
      NamedStream followed = client.stream(prefix + caller);
      var arrived = new Semaphore(0);
      followers.add(threads.submit(() -> followed.follow(NamedStream.BEGINNING, page -> {
        arrived.release(page.jsonValues().size());
        return true;
      })));
      yield () -> {
        followed.append(JSON, VALUE);
        await(arrived);
      };
    }
    default -> throw new IllegalArgumentException("unknown call " + call);
  };
}

Call ofRedis(String call, int caller, String prefix) {
  Jedis redis = connect();
  return switch (call) {
    case "append" -> () -> add(redis, "calls/" + caller);
    case "read" -> () -> redis.xrange("short/" + caller, "-", "+");
    case "last" -> () -> redis.xrevrange("short/" + caller, "+", "-", 10);
    case "info" -> () -> redis.xinfoStream("short/" + caller);
    case "message" -> () -> add(redis, "log");
    case "messages" -> () -> redis.xrange("log", "-", "+", MESSAGES);
    case "follow" -> {
      Jedis follower = connect();
      var arrived = new Semaphore(0);
      followers.add(threads.submit(() -> {
        for (var last = new StreamEntryID(); ; ) {
          var entries = follower.xread(XReadParams.xReadParams().block(0), Map.of(prefix + caller, last)).getFirst().getValue();
          last = entries.getLast().getID();
          arrived.release(entries.size());
        }
      }));
      yield () -> {
        add(redis, prefix + caller);
        await(arrived);
      };
    }
    default -> throw new IllegalArgumentException("unknown call " + call);
  };
}

Jedis connect() {
  var redis = new Jedis("127.0.0.1", redisPort, DefaultJedisClientConfig.builder().serverDefaultProtocol().timeoutMillis(60_000).build());
  redis.ping();
  connections.add(redis);
  return redis;
}

void add(Jedis redis, String key) {
  try (var both = redis.pipelined()) {
    var id = both.xadd(key, StreamEntryID.NEW_ENTRY, Map.of("v", TEXT));
    both.waitReplicas(1, 0);
    both.sync();
    id.get(); // throws an error of the server
  }
}

void await(Semaphore arrived) throws Exception {
  if (!arrived.tryAcquire(1, TimeUnit.MINUTES)) {
    throw new TimeoutException("a follower has missed its append");
  }
}
