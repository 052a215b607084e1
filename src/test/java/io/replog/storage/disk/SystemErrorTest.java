package io.replog.storage.disk;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SystemErrorTest {
  @Test
  void aGermanProcessRecognizesTheErrors(@TempDir Path locales) throws Exception {
    Path anyLocale = Path.of("/usr/lib/locale/C.utf8");
    assumeTrue(
        Files.exists(anyLocale)
            && Files.exists(Path.of("/usr/share/locale/de/LC_MESSAGES/libc.mo")),
        "needs Debian's package libc-l10n");
    // the name of a locale selects the language
    Path german = Files.createSymbolicLink(locales.resolve("de_DE.UTF-8"), anyLocale);
    ProcessBuilder child =
        new ProcessBuilder(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "--enable-native-access=ALL-UNNAMED",
            "-cp",
            System.getProperty("java.class.path"),
            Child.class.getName());
    child.environment().clear();
    child.environment().putAll(Map.of("LOCPATH", "" + locales, "LANG", "de_DE.UTF-8"));

    byte[] output = child.redirectErrorStream(true).start().getInputStream().readAllBytes();
    Files.delete(german);

    assertThat(new String(output, UTF_8)).startsWith("true ").contains("Speicherplatz");
  }

  static final class Child {
    private Child() {}

    public static void main(String[] arguments) throws IOException {
      DurableFiles.delete(Path.of("/proc/self/missing")); // has no fsync for directories
      try {
        Files.write(Path.of("/dev/full"), new byte[1]);
      } catch (IOException e) {
        System.out.println(SystemError.ENOSPC.text().equals(e.getMessage()) + " " + e.getMessage());
      }
    }
  }
}
