package io.replog.archive;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.NavigableMap;
import java.util.SequencedMap;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Consumer;
import java.util.stream.Stream;
import software.amazon.awssdk.utils.Md5Utils;

/** An object store in memory, whose requests and answers a test can make fail. */
public final class MemoryStore implements ObjectStore {
  public final NavigableMap<String, byte[]> objects = new ConcurrentSkipListMap<>();

  /** The keys of objects whose bytes a test has changed. */
  public final Set<String> damaged = ConcurrentHashMap.newKeySet();

  /** Whether listings have the MD5 of each object, as those of S3 do. */
  public volatile boolean reportsMd5;

  /** The key of each read. */
  public volatile Consumer<String> onRead = _ -> {};

  public volatile Runnable beforeRequest = () -> {};
  public volatile Runnable afterChange = () -> {};

  @Override
  public boolean create(String key, ByteBuffer... content) {
    beforeRequest.run();
    ByteBuffer all = ByteBuffer.allocate(Stream.of(content).mapToInt(ByteBuffer::remaining).sum());
    Stream.of(content).forEach(part -> all.put(part.slice()));
    byte[] earlier = objects.putIfAbsent(key, all.array());
    if (earlier != null && !damaged.contains(key) && key.matches(".*/(pack|tail)/.*")) {
      ByteBuffer old = ByteBuffer.wrap(earlier);
      if (old.getInt(4) != all.getInt(4)) { // only the version and its checksum may differ
        int checksumAt = 12 + old.getInt(8);
        all.putInt(4, old.getInt(4)).putInt(checksumAt, old.getInt(checksumAt));
      }
      assertThat(all.array()).as("equal names mean equal bytes").isEqualTo(earlier);
    }
    afterChange.run();
    return earlier == null;
  }

  @Override
  public byte[] read(String key, int position, int length) {
    beforeRequest.run();
    onRead.accept(key);
    byte[] all = objects.get(key);
    return all == null
        ? null
        : Arrays.copyOfRange(
            all, Math.min(position, all.length), Math.min(position + length, all.length));
  }

  @Override
  public List<String> list(String directory, String after, int limit) {
    beforeRequest.run();
    return objects.tailMap(directory + after, false).keySet().stream()
        .takeWhile(key -> key.startsWith(directory))
        .map(key -> key.substring(directory.length()).replaceFirst("/.*", "/"))
        .distinct()
        .limit(limit)
        .toList();
  }

  @Override
  public SequencedMap<String, String> listWithMd5(String directory, String after, int limit) {
    SequencedMap<String, String> names = ObjectStore.super.listWithMd5(directory, after, limit);
    if (reportsMd5) {
      names.replaceAll(
          (name, _) ->
              HexFormat.of().formatHex(Md5Utils.computeMD5Hash(objects.get(directory + name))));
    }
    return names;
  }

  /** Flips a bit of an object. */
  public void damage(String key, int position) {
    byte[] bytes = objects.get(key).clone();
    bytes[Math.floorMod(position, bytes.length)] ^= 1;
    damaged.add(key);
    objects.put(key, bytes);
  }

  public void truncate(String key, int length) {
    damaged.add(key);
    objects.put(key, Arrays.copyOf(objects.get(key), length));
  }

  /** Returns a store with the same objects and no faults. */
  public MemoryStore copy() {
    MemoryStore copy = new MemoryStore();
    copy.objects.putAll(objects);
    return copy;
  }

  public void resetTo(MemoryStore other) {
    objects.clear();
    objects.putAll(other.objects);
  }

  @Override
  public void delete(String key) {
    beforeRequest.run();
    objects.remove(key);
    afterChange.run();
  }
}
