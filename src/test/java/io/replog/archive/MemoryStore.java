package io.replog.archive;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.stream.Stream;

/** An object store in memory, whose requests and answers a test can make fail. */
public final class MemoryStore implements ObjectStore {
  public final NavigableMap<String, byte[]> objects = new ConcurrentSkipListMap<>();
  public volatile Runnable beforeRequest = () -> {};
  public volatile Runnable afterChange = () -> {};

  @Override
  public boolean create(String key, ByteBuffer... content) {
    beforeRequest.run();
    ByteBuffer all = ByteBuffer.allocate(Stream.of(content).mapToInt(ByteBuffer::remaining).sum());
    Stream.of(content).forEach(part -> all.put(part.slice()));
    byte[] earlier = objects.putIfAbsent(key, all.array());
    if (earlier != null && key.matches(".*/(pack|tail)/.*")) {
      assertThat(all.array()).as("equal names mean equal bytes").isEqualTo(earlier);
    }
    afterChange.run();
    return earlier == null;
  }

  @Override
  public byte[] read(String key, int position, int length) {
    beforeRequest.run();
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
  public void delete(String key) {
    beforeRequest.run();
    objects.remove(key);
    afterChange.run();
  }
}
