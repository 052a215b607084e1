package io.replog.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.Arrays;
import java.util.Random;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class StrictGzipInputStreamTest {
  private final ByteArrayOutputStream packed = new ByteArrayOutputStream();

  private void addMember(byte[] plain) throws IOException {
    try (var member = new GZIPOutputStream(packed)) {
      member.write(plain);
    }
  }

  private static byte[] unpack(byte[] bytes, int bufferBytes) throws IOException {
    try (var in = new StrictGzipInputStream(new ByteArrayInputStream(bytes), bufferBytes)) {
      return in.readAllBytes();
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 7, 30, 64, 4096})
  void onlyWholeMembersAndZeroBytesAreAccepted(int bufferBytes) throws IOException {
    byte[] plain = new byte[100];
    new Random(bufferBytes).nextBytes(plain);
    addMember(Arrays.copyOf(plain, 40));
    int first = packed.size();
    addMember(Arrays.copyOfRange(plain, 40, 100));
    byte[] whole = packed.toByteArray();

    assertThat(unpack(Arrays.copyOf(whole, first), bufferBytes)).hasSize(40);
    for (int length = first + 1; length < whole.length; length++) {
      byte[] cut = Arrays.copyOf(whole, length);
      assertThatIOException().as("cut at " + length).isThrownBy(() -> unpack(cut, bufferBytes));
    }
    for (int zeros = 0; zeros < 80; zeros++) {
      assertThat(unpack(Arrays.copyOf(whole, whole.length + zeros), bufferBytes)).isEqualTo(plain);
      byte[] followed = Arrays.copyOf(whole, whole.length + zeros + 1);
      followed[followed.length - 1] = 'x';
      assertThatIOException()
          .isThrownBy(() -> unpack(followed, bufferBytes))
          .withMessageContaining("the first " + whole.length + " bytes");
    }
  }

  @Test
  void manyEmptyMembersNeedNoDeepStack() throws IOException {
    for (int i = 0; i < 30_000; i++) {
      addMember(new byte[0]);
    }
    addMember(new byte[] {7});

    assertThat(unpack(packed.toByteArray(), 4096)).containsExactly(7);
  }
}
