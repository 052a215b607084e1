package io.replog.chart;

import com.marcnuri.helm.Helm;
import com.marcnuri.helm.InstallCommand;
import com.marcnuri.helm.TemplateCommand;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.junit.jupiter.api.Assumptions;
import org.yaml.snakeyaml.Yaml;

/**
 * The chart, rendered like {@code helm template replog helm/replog --namespace replog --no-hooks}
 * does, but with the Secret, which is a hook. The tests use Helm as a library with native code. On
 * a platform without this code they are skipped with a message.
 */
final class Chart {
  static final Path HOME = Path.of("helm", "replog");
  static final Path PRODUCTION = HOME.resolve("values-production.yaml");
  static final String NAMESPACE = "replog";

  private static final String SECRET_IS_A_HOOK =
      "  annotations:\n    helm.sh/hook: pre-install,pre-upgrade\n";

  /** Unlike {@code helm template}, the library would send the lookup to the user's cluster. */
  private static final String LOOKS_UP_FOR_A_RESTORE =
      "or .Release.IsUpgrade (.Values.restore).url";

  private static final String LOOKS_UP_CLAIMS =
      "(lookup \"v1\" \"PersistentVolumeClaim\" $root.Release.Namespace .)";

  /** The library renders no hooks. */
  private static final Path WITHOUT_HOOKS = copy();

  private Chart() {}

  /** Returns the files with typical values of users. */
  static Stream<Path> valueSets() throws IOException {
    try (Stream<Path> files = Files.list(HOME.resolve("ci"))) {
      return Stream.concat(files.sorted(), Stream.of(PRODUCTION)).toList().stream();
    }
  }

  /** Returns the rendered objects for a file of values. */
  static List<Manifest> objects(Path values) {
    return parsed(template().withValuesFile(values).call());
  }

  /**
   * Returns the rendered objects.
   *
   * @param set values as for {@code --set}
   */
  static List<Manifest> objects(Map<String, ?> set) {
    return parsed(text(set));
  }

  static String text(Map<String, ?> set) {
    TemplateCommand template = template();
    set.forEach(template::set);
    return template.call();
  }

  /** Returns the notes that Helm prints after an installation. */
  static String notes(Map<String, ?> set) {
    InstallCommand install =
        helm().install().withName("replog").withNamespace(NAMESPACE).clientOnly().dryRun();
    set.forEach(install::set);
    return install.call().getOutput();
  }

  static Manifest one(List<Manifest> objects, String kind, String name) {
    return objects.stream()
        .filter(object -> object.kind().equals(kind) && object.name().equals(name))
        .findFirst()
        .orElseThrow(() -> new AssertionError("no " + kind + " " + name));
  }

  /** Returns Helm for this chart. Skips the test on a platform without Helm's native code. */
  static Helm helm() {
    try {
      Helm.version().call();
    } catch (UnsatisfiedLinkError | IllegalStateException e) {
      System.out.println("skipped: no Helm library for this platform: " + e.getMessage());
      Assumptions.abort("no Helm library for this platform: " + e.getMessage());
    }
    return new Helm(WITHOUT_HOOKS);
  }

  /**
   * Copies the chart without the annotations that make the Secret a hook, and without lookups at an
   * installation.
   */
  static Path copy() {
    try (Stream<Path> files = Files.walk(HOME)) {
      Path copy = Files.createTempDirectory(Path.of("target"), "chart").resolve("replog");
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        Path target = copy.resolve(HOME.relativize(file));
        Files.createDirectories(target.getParent());
        String text = Files.readString(file).replace(LOOKS_UP_FOR_A_RESTORE, ".Release.IsUpgrade");
        if (file.endsWith("_claims.tpl")) {
          if (!text.contains(LOOKS_UP_CLAIMS)) {
            throw new AssertionError(file + " has a lookup that would reach the user's cluster");
          }
          text =
              text.replace(
                  LOOKS_UP_CLAIMS, "(and $root.Release.IsUpgrade " + LOOKS_UP_CLAIMS + ")");
        }
        if (text.lines().anyMatch(line -> line.contains("lookup ") && line.contains(".restore"))) {
          throw new AssertionError(file + " has a lookup that would reach the user's cluster");
        }
        Files.writeString(
            target, file.endsWith("secret.yaml") ? text.replace(SECRET_IS_A_HOOK, "") : text);
      }
      return copy;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  static List<Manifest> parsed(String yaml) {
    return StreamSupport.stream(new Yaml().loadAll(yaml).spliterator(), false)
        .filter(Map.class::isInstance)
        .map(Chart::manifest)
        .toList();
  }

  @SuppressWarnings("unchecked") // mappings in Kubernetes objects have only text keys
  private static Manifest manifest(Object document) {
    return new Manifest((Map<String, Object>) document);
  }

  private static TemplateCommand template() {
    return helm().template().withName("replog").withNamespace(NAMESPACE);
  }
}
