package io.replog.sim.streams;

import io.replog.sim.streams.StreamWrite.Append;
import io.replog.sim.streams.StreamWrite.Create;
import io.replog.sim.streams.StreamWrite.Delete;
import io.replog.sim.streams.StreamWrite.ForkAt;
import io.replog.sim.streams.StreamWrite.Numbered;
import io.replog.sim.streams.StreamWrite.Store;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * All streams at one moment as plain lists, and what the protocol says about a request then. It
 * shares no code with the nodes. Immutable.
 */
public record StreamModel(Map<String, Plain> streams) {
  public static final StreamModel EMPTY = new StreamModel(Map.of());

  /** The offset from which every stream can be read. */
  static final String BEGINNING = "-1";

  private static final String ZEROS = "0000000000000000-00000000";

  static final int MAX_PRODUCERS = 1000;

  /** An append of a producer that a stream has stored itself, and has not inherited. */
  record Produced(Numbered producer, @Nullable String body) {}

  /**
   * One stream.
   *
   * @param created the request that created it, with the TTL and the retention that it got
   * @param offsets the offset before each body, and that after the last one
   * @param producers the most recently active one last
   * @param reader the stored position of the reader, or null
   */
  public record Plain(
      Create created,
      List<String> bodies,
      List<String> offsets,
      boolean closed,
      Map<String, Numbered> producers,
      List<Produced> produced,
      @Nullable String seq,
      @Nullable String reader,
      boolean gone) {

    Plain with(@Nullable String newReader, boolean newGone) {
      return new Plain(
          created, bodies, offsets, closed, producers, produced, seq, newReader, newGone);
    }

    String end() {
      return offsets.getLast();
    }

    /** Returns the number of bodies before an offset; -1 if the stream has no such offset. */
    int indexOf(@Nullable String offset) {
      return offset == null
          ? bodies.size()
          : stored(offset).equals(ZEROS) ? 0 : offsets.indexOf(offset);
    }
  }

  /** Returns the stream, unless it is missing or gone. */
  public @Nullable Plain live(String name) {
    Plain stream = streams.get(name);
    return stream == null || stream.gone() ? null : stream;
  }

  long forksOf(String name) {
    return streams.values().stream()
        .map(stream -> stream.created().fork())
        .filter(fork -> fork != null && fork.source().equals(name))
        .count();
  }

  /**
   * Returns whether a request may take effect. A master cannot check a reader's offset once the log
   * has lost that part of the stream.
   */
  boolean accepts(StreamWrite write) {
    Set<String> answers = answersWithoutWrite(write);
    return answers.isEmpty()
        || (write instanceof Store && answers.contains("Invalid") && mayBeTrimmed(write.name()));
  }

  /** Returns whether the answer is right for a request that has written nothing. */
  boolean allows(StreamWrite write, String answer) {
    boolean forksTrimmed =
        write instanceof Create c && c.fork() != null && mayBeTrimmed(c.fork().source());
    return answersWithoutWrite(write).contains(answer)
        || (isForgottenRepetition(write)
            && hasGoneOn(write)
            && answer.equals(answerToRepetition(write)))
        || (forksTrimmed && answer.equals("Conflict"));
  }

  /** Returns whether a stream has this append at number 0, but its row would take it for new. */
  boolean isForgottenRepetition(StreamWrite write) {
    Plain stream = live(write.name());
    return write instanceof Append append
        && stream != null
        && !append.close()
        && append.producer() != null
        && append.producer().number() == 0
        && stream.produced().contains(new Produced(append.producer(), append.body()))
        && answer(
                new Append(
                    append.name(),
                    append.json(),
                    append.body(),
                    false,
                    append.producer(),
                    null,
                    null),
                stream)
            == null;
  }

  /** Returns the answer to a request that {@link #isForgottenRepetition}. */
  String answerToRepetition(StreamWrite write) {
    return appended("old", streams.get(write.name()), ((Append) write).producer());
  }

  /** Returns the model after the master has restored the producer of such a request. */
  StreamModel afterRestoring(StreamWrite write) {
    var update =
        new Append(write.name(), false, null, false, ((Append) write).producer(), null, null);
    return after(update, List.of());
  }

  private boolean hasGoneOn(StreamWrite write) {
    Numbered first = ((Append) write).producer();
    var second = new Numbered(first.id(), first.epoch(), 1);
    return live(write.name()).produced().stream().anyMatch(one -> one.producer().equals(second));
  }

  /** Returns the right answers to a request that must write nothing; none if it must write. */
  Set<String> answersWithoutWrite(StreamWrite write) {
    Plain stream = streams.get(write.name());
    if (write instanceof Create create) {
      return answers(create, stream);
    }
    if (stream == null && write instanceof Append append && append.create() != null) {
      String refusal = answer(append, created(append.create(), List.of(ZEROS)));
      boolean isOfOtherStream = append.ifMatch() != null && !stored(append.ifMatch()).equals(ZEROS);
      return refusal != null
          ? Set.of(refusal)
          : isOfOtherStream ? Set.of("WrongOffset " + ZEROS) : Set.of();
    }
    if (stream == null || stream.gone()) {
      return Set.of(stream == null ? "NotFound" : "Gone");
    }
    String answer =
        write instanceof Append append
            ? answer(append, stream)
            : write instanceof Store store ? answer(store, stream) : null;
    return answer == null ? Set.of() : Set.of(answer);
  }

  /** Returns the answer to a request whose write has resulted in this model. */
  String answerAfter(StreamWrite write) {
    Plain stream = streams.get(write.name());
    return switch (write) {
      case Create _ -> "Created new " + stream.end() + " " + stream.closed();
      case Append append -> appended("new", stream, append.producer());
      case Store _ -> "ReaderStored";
      case Delete _ -> "Deleted";
    };
  }

  /** Returns the bodies that a request adds to its stream, apart from those that it inherits. */
  List<String> bodiesOf(StreamWrite write) {
    return switch (write) {
      case Create create -> {
        String partial = create.fork() == null ? null : partial(create.fork());
        yield Stream.of(partial, create.body()).filter(b -> b != null && !b.isEmpty()).toList();
      }
      case Append append -> Stream.ofNullable(append.body()).toList();
      case Store _, Delete _ -> List.of();
    };
  }

  /**
   * Returns the model after a request that must write.
   *
   * @param offsets the offsets that the master chose: for a creation the one at which the stream
   *     begins, and then one for each new body
   */
  StreamModel after(StreamWrite write, List<String> offsets) {
    Map<String, Plain> next = new TreeMap<>(streams);
    Plain old = streams.get(write.name());
    next.put(
        write.name(),
        switch (write) {
          case Create create -> created(create, offsets);
          case Append append when old == null ->
              after(
                  created(append.create(), offsets.stream().limit(1).toList()),
                  append,
                  offsets.stream().skip(1).toList());
          case Append append -> after(old, append, offsets);
          case Store store -> old.with(stored(store.offset()), false);
          case Delete _ -> old.with(old.reader(), true);
        });
    StreamModel model = new StreamModel(next);
    while (next.entrySet().removeIf(e -> e.getValue().gone() && model.forksOf(e.getKey()) == 0)) {
      // the removal of a fork may free its source
    }
    return model;
  }

  private boolean mayBeTrimmed(String name) {
    return live(name) != null && live(name).created().trimmedWithLog();
  }

  private Set<String> answers(Create create, @Nullable Plain existing) {
    Set<String> answers = new TreeSet<>();
    ForkAt fork = create.fork();
    if (fork != null) {
      Plain source = streams.get(fork.source());
      if (source == null || source.gone()) {
        answers.add(source == null ? "SourceNotFound" : "Conflict");
      } else {
        if (source.created().json() != create.json()) {
          answers.add("WrongContentType");
        }
        if (partial(fork) == null) {
          answers.add("Invalid");
        }
      }
    }
    if (existing != null) {
      Create first = existing.created();
      boolean alike =
          !existing.gone()
              && first.json() == create.json()
              && existing.closed() == create.closed()
              && Objects.equals(first.ttlSeconds(), ttlOf(create))
              && first.trimmedWithLog() == isTrimmedWithLog(create)
              && (fork == null
                  ? first.fork() == null
                  : first.fork() != null && first.fork().source().equals(fork.source()));
      if (alike) {
        answers.add("Created old " + existing.end() + " " + existing.closed());
      }
      // one position has several names, and the protocol leaves open whether they match
      if (!alike
          || !Objects.equals(first.fork(), fork)
          || (fork != null && fork.offset() == null)) {
        answers.add("Conflict");
      }
    }
    return answers;
  }

  private static @Nullable String answer(Append append, Plain stream) {
    Numbered asked = append.producer();
    Numbered last = asked == null ? null : stream.producers().get(asked.id());
    boolean matches = append.ifMatch() == null || isSame(append.ifMatch(), stream.end());
    if (stream.closed()) {
      boolean repeated = asked == null ? append.body() == null && matches : asked.equals(last);
      return repeated ? appended("old", stream, last) : "Closed " + stream.end();
    }
    if (append.body() != null && append.json() != stream.created().json()) {
      return "WrongContentType";
    }
    if (asked != null && last != null && asked.epoch() != last.epoch()) {
      if (asked.epoch() < last.epoch() || asked.number() > 0) {
        return asked.epoch() < last.epoch() ? "StaleEpoch " + last.epoch() : "Invalid";
      }
    } else if (asked != null) {
      long expected = last == null ? 0 : last.number() + 1;
      if (asked.number() != expected) {
        return asked.number() < expected
            ? appended("old", stream, last)
            : "ProducerGap " + expected;
      }
    }
    if (!matches) {
      return "WrongOffset " + stream.end();
    }
    boolean stale =
        append.seq() != null && stream.seq() != null && append.seq().compareTo(stream.seq()) <= 0;
    return stale ? "StaleSeq" : null;
  }

  private static @Nullable String answer(Store store, Plain stream) {
    String position = stream.reader() == null ? ZEROS : stream.reader();
    if (!isSame(store.ifMatch(), position)) {
      return "WrongOffset " + position;
    }
    if (stored(store.offset()).equals(stream.reader())) {
      return "ReaderStored";
    }
    return stream.indexOf(store.offset()) < 0 ? "Invalid" : null;
  }

  static String stored(String offset) {
    return offset.equals(BEGINNING) ? ZEROS : offset;
  }

  /** The beginning of every stream matches the offset at which one stream begins. */
  private static boolean isSame(String asked, String actual) {
    String one = stored(asked);
    return one.equals(actual)
        || (one.regionMatches(0, actual, 0, 16) && (one.equals(ZEROS) || actual.equals(ZEROS)));
  }

  private static String appended(String age, Plain stream, @Nullable Numbered producer) {
    return "Appended " + age + " " + stream.end() + " " + stream.closed() + " " + producer;
  }

  /**
   * Returns what a fork takes from the body after its offset; null if there is no such position.
   */
  private @Nullable String partial(ForkAt fork) {
    Plain source = streams.get(fork.source());
    int at = source.indexOf(fork.offset());
    if (at < 0 || fork.subOffset() == 0) {
      return at < 0 ? null : "";
    }
    if (at == source.bodies().size()) {
      return null;
    }
    String between = source.created().json() ? "," : "";
    List<String> units = List.of(source.bodies().get(at).split(between));
    return fork.subOffset() > units.size()
        ? null
        : String.join(between, units.subList(0, fork.subOffset()));
  }

  private @Nullable Long ttlOf(Create create) {
    Plain source = create.fork() == null ? null : streams.get(create.fork().source());
    return create.ttlSeconds() != null || source == null
        ? create.ttlSeconds()
        : source.created().ttlSeconds();
  }

  private boolean isTrimmedWithLog(Create create) {
    Plain source = create.fork() == null ? null : streams.get(create.fork().source());
    return create.trimmedWithLog() || (source != null && source.created().trimmedWithLog());
  }

  private Plain created(Create create, List<String> offsets) {
    ForkAt fork = create.fork();
    Plain source = fork == null ? null : streams.get(fork.source());
    int inherited = source == null ? 0 : source.indexOf(fork.offset());
    return new Plain(
        new Create(
            create.name(),
            create.json(),
            null,
            create.closed(),
            ttlOf(create),
            fork,
            isTrimmedWithLog(create)),
        concat(
            source == null ? List.of() : source.bodies().subList(0, inherited), bodiesOf(create)),
        concat(source == null ? List.of() : source.offsets().subList(0, inherited), offsets),
        create.closed(),
        Map.of(),
        List.of(),
        null,
        null,
        false);
  }

  private Plain after(Plain old, Append append, List<String> offsets) {
    Map<String, Numbered> producers =
        new LinkedHashMap<>(append.close() ? Map.of() : old.producers());
    List<Produced> produced = old.produced();
    if (append.producer() != null) {
      producers.remove(append.producer().id());
      producers.put(append.producer().id(), append.producer());
      produced = concat(produced, List.of(new Produced(append.producer(), append.body())));
    }
    if (producers.size() > MAX_PRODUCERS) {
      producers.remove(producers.keySet().iterator().next());
    }
    return new Plain(
        old.created(),
        concat(old.bodies(), bodiesOf(append)),
        concat(old.offsets(), offsets),
        append.close(),
        producers,
        produced,
        append.seq() == null ? old.seq() : append.seq(),
        old.reader(),
        false);
  }

  private static <T> List<T> concat(List<T> first, List<T> second) {
    List<T> both = new ArrayList<>(first);
    both.addAll(second);
    return both;
  }
}
