package io.replog.core.stream;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.replog.core.stream.UnreadableStreamException.Reason;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Compares pages of history, in both directions, with plain lists. */
class PagingTest {
  private final StreamLog log = new StreamLog();

  /** A stream as a plain list, with the offset before each append and after the last one. */
  private static final class Model {
    final String name;
    final Caps caps;
    final List<byte[]> appends = new ArrayList<>();
    final List<Offset> offsets = new ArrayList<>();
    int cut;

    Model(String name, Caps caps) {
      this.name = name;
      this.caps = caps;
    }

    /** Returns the number of appends that the cut and the caps have taken. */
    int gone() {
      int first = appends.size();
      long bytes = 0;
      while (first > cut
          && (caps.appends() == 0 || appends.size() - first < caps.appends())
          && (caps.bytes() == 0 || bytes < caps.bytes())) {
        bytes += appends.get(--first).length;
      }
      return first;
    }
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8})
  void pagesOfAnySizeGiveEachAppendOnceWhileOthersWrite(long seed) throws Exception {
    SplittableRandom random = new SplittableRandom(seed);
    List<Model> streams = new ArrayList<>();
    for (Caps caps : List.of(Caps.NONE, new Caps(70, 0, 0), new Caps(0, 3000, 0))) {
      streams.add(create("s" + streams.size(), caps));
    }
    for (int step = 0; step < 900; step++) {
      change(streams, random);
    }
    for (int round = 0; round < 40; round++) {
      Model stream = streams.get(random.nextInt(streams.size()));
      log.deadline = random.nextInt(4) == 0 ? () -> true : null;
      log.nearEntries = random.nextInt(4) == 0 ? 20 : Long.MAX_VALUE;
      pageThrough(stream, round % 2 == 0, streams, random);
    }
  }

  @Test
  void aPageCostsItsLengthAndOneSearchWhereverItLies() throws Exception {
    Model stream = create("s", Caps.NONE);
    for (int i = 0; i < 20_000; i++) {
      append(stream, new byte[] {'a'});
    }
    for (int end : List.of(50, 8193, 10_001, 20_000)) {
      log.lookups = 0;
      assertThat(before(stream, stream.offsets.get(end), 50, 1000).appends()).hasSize(50);
      assertThat(log.lookups).isLessThanOrEqualTo(50 + 15);
    }
  }

  @Test
  void anOffsetOfOtherDataFailsAlsoAtTheBeginningAndForAnEmptyPage() {
    Model stream = create("s", Caps.NONE);
    append(stream, new byte[] {'a'});
    append(stream, new byte[] {'b'});
    for (int n = 0; n <= 3; n++) {
      for (int count : List.of(0, 5)) {
        Offset other = new Offset(n, 12345);
        assertThatExceptionOfType(UnreadableStreamException.class)
            .isThrownBy(() -> before(stream, other, count, 100))
            .matches(e -> e.reason() == Reason.WRONG_OFFSET);
      }
    }
  }

  @Test
  void aLostAppendEndsAPageAndFailsTheNextOneUnlessTheStreamIsTrimmedWithTheLog() throws Exception {
    Model whole = create("whole", Caps.NONE);
    Model trimmed = create("trimmed", new StreamSettings("text/plain", null, null, true, null));
    for (int i = 0; i < 6; i++) {
      log.firstSequence = i == 2 ? log.entries.size() + 1 : log.firstSequence;
      append(whole, new byte[] {'a'});
      append(trimmed, new byte[] {'b'});
    }

    for (Model stream : List.of(whole, trimmed)) {
      assertThat(before(stream, stream.offsets.getLast(), 9, 99).start())
          .isEqualTo(stream.offsets.get(2));
    }
    assertThat(before(trimmed, trimmed.offsets.get(2), 9, 99).appends()).isEmpty();
    assertThatExceptionOfType(UnreadableStreamException.class)
        .isThrownBy(() -> before(whole, whole.offsets.get(2), 9, 99))
        .matches(e -> e.reason() == Reason.TRIMMED && e.resumeOffset() == null);
  }

  @Test
  void aLossInTheMiddleOfACappedStreamIsNotItsBeginning() {
    Model stream = create("s", new Caps(100, 0, 0));
    for (int i = 0; i < 8; i++) {
      append(stream, new byte[] {'a'});
    }
    Links.Lookup<RuntimeException> withoutSeventh = at -> at == 8 ? null : log.payloadAt(at);

    assertThatExceptionOfType(UnreadableStreamException.class)
        .isThrownBy(
            () ->
                Links.pageBefore(log.table.get("s"), stream.offsets.get(7), 9, 99, withoutSeventh))
        .matches(e -> e.reason() == Reason.TRIMMED && e.resumeOffset() == null);
  }

  private void pageThrough(
      Model stream, boolean isBackwards, List<Model> streams, SplittableRandom random)
      throws UnreadableStreamException {
    int at = isBackwards ? stream.appends.size() : stream.gone();
    while (true) {
      int maxAppends = 1 + random.nextInt(1 << random.nextInt(8));
      long maxBytes = random.nextInt(1 << random.nextInt(23));
      Offset offset = stream.offsets.get(at);
      Links.Page page;
      try {
        page =
            isBackwards
                ? before(stream, offset, maxAppends, maxBytes)
                : Links.page(log.table.get(stream.name), offset, maxAppends, maxBytes, log);
      } catch (UnreadableStreamException e) {
        assertThat(at).as("the floor has overtaken the reader").isLessThan(stream.gone());
        assertThat(e.resumeOffset()).isEqualTo(stream.offsets.get(stream.gone()));
        return;
      }
      int count = page.appends().size();
      int from = isBackwards ? at - count : at;
      assertThat(from).isGreaterThanOrEqualTo(stream.gone());
      assertThat(page.appends())
          .hasSizeLessThanOrEqualTo(maxAppends)
          .containsExactlyElementsOf(stream.appends.subList(from, from + count));
      assertThat(page.start()).isEqualTo(stream.offsets.get(from));
      assertThat(page.next()).isEqualTo(stream.offsets.get(from + count));
      assertThat(page.ends()).isEqualTo(stream.offsets.subList(from + 1, from + count + 1));
      assertThat(page.bytesUpToNext()).isEqualTo(size(stream.appends.subList(0, from + count)));
      assertThat(count <= 1 || size(page.appends()) <= maxBytes).isTrue();
      if (count == 0) {
        assertThat(at).isEqualTo(isBackwards ? stream.gone() : stream.appends.size());
        return;
      }
      at += isBackwards ? -count : count;
      change(streams, random);
    }
  }

  private void change(List<Model> streams, SplittableRandom random)
      throws UnreadableStreamException {
    Model stream = streams.get(random.nextInt(streams.size()));
    StreamRow row = log.table.get(stream.name);
    int at = random.nextInt(stream.gone(), stream.appends.size() + 1);
    int choice = random.nextInt(300);
    if (choice < 2) {
      Model fork = new Model("s" + streams.size(), stream.caps);
      fork.appends.addAll(stream.appends.subList(0, at));
      fork.cut = stream.gone();
      Tail tail = Links.forkPoint(row, stream.offsets.get(at), 0, log).tail();
      log.write(
          f -> f.create(StreamRow.of(fork.name, 7, row.settings(), tail, 0).withFloorOf(row)));
      fork.offsets.addAll(stream.offsets.subList(0, at + 1));
      streams.add(fork);
    } else if (choice < 3) {
      stream.cut = at;
      Floor floor = new Floor(at, size(stream.appends.subList(0, at)));
      log.write(frame -> frame.update(row, RowChange.cutAt(floor, 0)));
    } else {
      byte[] data = new byte[choice == 3 ? 1_000_000 : 1 + random.nextInt(1 << random.nextInt(8))];
      random.nextBytes(data);
      append(stream, data);
    }
  }

  private Model create(String name, Caps caps) {
    return create(name, new StreamSettings("text/plain", null, null, false, null, caps));
  }

  private Model create(String name, StreamSettings settings) {
    log.write(frame -> frame.create(StreamRow.of(name, name.hashCode(), settings, null, 0)));
    Model stream = new Model(name, settings.caps());
    stream.offsets.add(log.table.get(name).end());
    return stream;
  }

  private void append(Model stream, byte[] data) {
    stream.appends.add(data);
    stream.offsets.add(log.append(stream.name, data).end());
  }

  private Links.Page before(Model stream, Offset end, int maxAppends, long maxBytes)
      throws UnreadableStreamException {
    return Links.pageBefore(log.table.get(stream.name), end, maxAppends, maxBytes, log);
  }

  private static long size(List<byte[]> appends) {
    return appends.stream().mapToLong(data -> data.length).sum();
  }
}
