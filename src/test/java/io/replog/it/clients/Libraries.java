package io.replog.it.clients;

import static java.util.stream.Collectors.joining;

import io.replog.it.harness.PackageDriver;
import io.replog.it.harness.PrintedPrograms;
import io.replog.it.harness.Processes;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** The client libraries. Python's blocking client and its client for asyncio count as two. */
final class Libraries {
  static final List<String> NAMES = List.of("blocking", "asyncio", "typescript", "java");

  private Libraries() {}

  static PackageDriver startDriver(String library, Processes processes) throws IOException {
    String[] command =
        switch (library) {
          case "typescript" -> new String[] {"node", "package-driver.js"};
          case "java" ->
              new String[] {
                "" + Path.of(System.getProperty("java.home"), "bin", "java"),
                "-XX:TieredStopAtLevel=1",
                "-cp",
                Stream.of(System.getProperty("java.class.path").split(File.pathSeparator, -1))
                    .map(entry -> "" + Path.of(entry).toAbsolutePath())
                    .collect(joining(File.pathSeparator)),
                JavaDriver.class.getName()
              };
          default ->
              new String[] {
                "" + PrintedPrograms.LIBRARIES.resolve("venv/bin/python"),
                "package_driver.py",
                library
              };
        };
    Path errors = Files.createDirectories(processes.newDirectory("driver")).resolve(library);
    return new PackageDriver(library, errors, Map.of("no_proxy", "*"), command);
  }
}
