package io.replog.sim.streams;

import io.replog.sim.streams.StreamModel.Plain;
import io.replog.sim.streams.StreamWrite.Append;
import io.replog.sim.streams.StreamWrite.Create;
import io.replog.sim.streams.StreamWrite.Delete;
import io.replog.sim.streams.StreamWrite.ForkAt;
import io.replog.sim.streams.StreamWrite.Numbered;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Invents requests for a few names. Most of them fit the committed streams; the others are wrong,
 * or become wrong on their way. Streams are deleted so often that logs can still be trimmed.
 */
public final class RandomStreamWrites {
  /** No client deletes this stream, so that each deletion must be an expiry. */
  private static final String EXPIRING = "ttl";

  static final List<String> NAMES = List.of("a", "b", "c/d", EXPIRING);

  private final RandomGenerator random;
  private final boolean usuallyJson;
  private final boolean trimmedWithLog;
  private final List<String> offsets = new ArrayList<>(List.of(StreamModel.BEGINNING));
  private int bodies;

  public RandomStreamWrites(RandomGenerator random) {
    this.random = random;
    this.usuallyJson = random.nextBoolean();
    this.trimmedWithLog = random.nextBoolean();
  }

  public String name() {
    return any(NAMES);
  }

  /** Returns an offset of the stream, or sometimes one that any stream has had. */
  String offset(@Nullable Plain stream) {
    String offset = stream == null || oneIn(6) ? any(offsets) : any(stream.offsets());
    offsets.add(offset);
    return oneIn(5) ? StreamModel.BEGINNING : offset;
  }

  /** Returns requests that a client sends at once, so that each sees uncommitted ones. */
  public List<StreamWrite> burst(StreamModel model) {
    String name = name();
    List<String> live = NAMES.stream().filter(other -> model.live(other) != null).toList();
    String source = live.isEmpty() || oneIn(5) ? name() : any(live);
    List<StreamWrite> burst = new ArrayList<>(List.of(write(name, model, source)));
    while (random.nextBoolean()) {
      burst.add(
          switch (random.nextInt(5)) {
            case 0 -> burst.getLast();
            case 1 -> write(name(), model, name);
            case 2 -> write(source, model, name);
            default -> write(name, model, source);
          });
    }
    return burst;
  }

  /** Returns the writes of one shared request. Some of its appends create their streams. */
  List<StreamWrite> shared(StreamModel model) {
    List<StreamWrite> all = new ArrayList<>(burst(model));
    all.addAll(burst(model));
    String name = name();
    boolean json = isJson(model.live(name));
    Numbered producer = random.nextBoolean() ? producer(model.live(name)) : null;
    all.add(
        random.nextInt(all.size() + 1),
        new Append(
                name, json, body(json), oneIn(15), producer, null, oneIn(5) ? offset(null) : null)
            .creating(name.equals(EXPIRING) ? Long.valueOf(2) : null));
    return all;
  }

  private StreamWrite write(String name, StreamModel model, String source) {
    Plain stream = model.live(name);
    if (stream == null ? !oneIn(4) : oneIn(15)) {
      Plain original = model.live(source);
      boolean forks = original == null ? oneIn(10) : !oneIn(4);
      boolean json = isJson(forks ? original : null);
      return new Create(
          name,
          json,
          random.nextBoolean() ? body(json) : null,
          oneIn(20),
          name.equals(EXPIRING) ? Long.valueOf(1 + random.nextInt(2)) : null,
          forks ? fork(source, original) : null,
          trimmedWithLog && random.nextBoolean());
    }
    if (!name.equals(EXPIRING) && oneIn(stream != null && stream.closed() ? 2 : 6)) {
      return new Delete(name);
    }
    boolean json = isJson(stream);
    boolean close = oneIn(15);
    return new Append(
        name,
        json,
        close && random.nextBoolean() ? null : body(json),
        close,
        random.nextBoolean() ? producer(stream) : null,
        oneIn(5) ? String.valueOf(1000 + bodies + random.nextInt(20)) : null,
        oneIn(3) ? (stream == null || oneIn(5) ? offset(stream) : stream.end()) : null);
  }

  private ForkAt fork(String name, @Nullable Plain source) {
    return oneIn(3)
        ? new ForkAt(name, null, 0)
        : new ForkAt(name, offset(source), oneIn(3) ? 1 + random.nextInt(3) : 0);
  }

  /** Usually continues a producer; sometimes repeats, skips, or writes in another epoch. */
  private Numbered producer(@Nullable Plain stream) {
    String id = "p" + random.nextInt(2);
    Numbered last = stream == null ? null : stream.producers().get(id);
    long epoch = last == null ? 0 : last.epoch();
    long next = last == null ? 0 : last.number() + 1;
    return switch (random.nextInt(10)) {
      case 0, 1 -> new Numbered(id, epoch + 1, last != null && oneIn(4) ? 1 : 0);
      case 2 -> new Numbered(id, Math.max(0, epoch - 1), next);
      case 3 -> new Numbered(id, epoch, random.nextLong(next + 2));
      default -> new Numbered(id, epoch, next);
    };
  }

  private boolean isJson(@Nullable Plain like) {
    return (like == null ? usuallyJson : like.created().json()) != oneIn(25);
  }

  /** Returns a body that no other request has: one or two JSON messages, text, or other bytes. */
  private String body(boolean json) {
    int id = bodies++;
    if (json) {
      return "\"b" + id + "\"" + (random.nextBoolean() ? "," + id : "");
    }
    return (oneIn(3) ? "ÿ" : "b") + id + "x".repeat(oneIn(10) ? 200 : 0);
  }

  private boolean oneIn(int cases) {
    return random.nextInt(cases) == 0;
  }

  private <T> T any(List<T> list) {
    return list.get(random.nextInt(list.size()));
  }
}
