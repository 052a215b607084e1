package io.replog.storage.disk;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.nio.charset.Charset;

/**
 * An error of the operating system for which Java has no exception class. The JDK reports only its
 * text, in the user's language, so this class asks the C library for the same text. Linux and macOS
 * have the same numbers.
 */
public enum SystemError {
  EINVAL(22),
  ENOSPC(28);

  private static final int MAX_TEXT_BYTES = 1024;

  @SuppressWarnings("restricted")
  private static final MethodHandle STRERROR =
      Linker.nativeLinker()
          .downcallHandle(
              Linker.nativeLinker().defaultLookup().findOrThrow("strerror"),
              FunctionDescriptor.of(ADDRESS, JAVA_INT));

  private final int number;

  SystemError(int number) {
    this.number = number;
  }

  /** Returns the text that the exceptions of this process have for the error. */
  @SuppressWarnings("restricted")
  public String text() {
    MemorySegment text;
    try {
      text = (MemorySegment) STRERROR.invokeExact(number);
    } catch (Throwable e) {
      throw new IllegalStateException("cannot call strerror", e);
    }
    // getString knows only the standard charsets
    byte[] bytes = text.reinterpret(MAX_TEXT_BYTES).getString(0, ISO_8859_1).getBytes(ISO_8859_1);
    return new String(bytes, Charset.forName(System.getProperty("native.encoding"), UTF_8));
  }
}
