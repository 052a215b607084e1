package io.replog;

import static com.tngtech.archunit.base.DescribedPredicate.describe;
import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.core.domain.properties.HasName.Predicates.nameMatching;
import static com.tngtech.archunit.lang.conditions.ArchConditions.have;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noFields;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaField;
import com.tngtech.archunit.core.importer.ImportOption.DoNotIncludeTests;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.junit.CacheMode;
import com.tngtech.archunit.lang.ArchRule;
import io.replog.archive.Archive;
import io.replog.node.replicator.Replicators;
import io.replog.node.replicator.SecondaryReplicator;
import java.net.http.HttpClient;
import java.util.Set;
import java.util.UUID;
import java.util.random.RandomGenerator;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Checks the direction of imports between packages, and that {@code core} uses neither I/O nor
 * clocks.
 */
@AnalyzeClasses(
    packages = "io.replog",
    importOptions = DoNotIncludeTests.class,
    cacheMode = CacheMode.PER_CLASS)
class ArchitectureTest {
  private static final String ROOT = "io.replog";
  private static final Pattern READS_A_CLOCK =
      Pattern.compile(
          "java.lang.System.(nanoTime|currentTimeMillis)|java.time.\\w+.now"
              + "|java.time.(Clock|InstantSource).(system|tick)");
  private static final Pattern CHANGES_A_FILE =
      Pattern.compile(
          String.join(
              "|",
              "java.nio.file.Files.(write|create(?!Temp)|move|copy|delete|set)",
              "java.nio.file.Files.new(OutputStream|BufferedWriter|ByteChannel)",
              "java.nio.channels.(Asynchronous)?FileChannel.open",
              "java.io.File.(createNewFile|mkdir|renameTo|delete)",
              "java.io.(FileOutputStream|FileWriter|RandomAccessFile|PrintStream|PrintWriter)"
                  + ".<init>[(](java.io.File|java.lang.String)[,)]",
              "java.lang.ProcessBuilder[$]Redirect.(to|appendTo)[(]",
              "java.net.http.HttpResponse[$]BodyHandlers.ofFile",
              ROOT + ".storage.disk.FileDisk.open[(]java.nio.file.Path"));

  @ArchTest static final ArchRule coreKnowsOnlyItself = mayUse("core");

  @ArchTest
  static final ArchRule storageKnowsNoNode =
      mayUse("storage", "core", "replication", "cluster", "config", "observability");

  @ArchTest
  static final ArchRule replicationKnowsNoNode =
      mayUse(
          "replication",
          "tls",
          "core",
          "storage",
          "cluster",
          "config",
          "observability",
          "trust",
          "evidence");

  @ArchTest
  static final ArchRule clusterKnowsNoNode =
      mayUse("cluster", "core", "storage", "replication", "config", "observability", "trust");

  @ArchTest
  static final ArchRule nodeKnowsNoHttp =
      mayUse(
          "node",
          "history",
          "archive",
          "core",
          "storage",
          "replication",
          "cluster",
          "config",
          "observability",
          "evidence");

  @ArchTest
  static final ArchRule httpKnowsNoCommand =
      mayUse(
          "http",
          "history",
          "archive",
          "tls",
          "node",
          "core",
          "storage",
          "replication",
          "cluster",
          "config",
          "observability",
          "trust",
          "evidence");

  @ArchTest
  static final ArchRule repairKnowsNoServer =
      mayUse("repair", "node", "core", "storage", "replication", "config");

  /** The client uses only the HTTP API, like any user's program. It can also verify receipts. */
  @ArchTest static final ArchRule clientKnowsOnlyTheApi = mayUse("client", "evidence", "tls");

  /** Commands use the client. Some commands read a data directory without a node. */
  @ArchTest
  static final ArchRule commandsUseTheClient =
      mayUse(
          "cli",
          "archive",
          "client",
          "tls",
          "config",
          "core",
          "storage",
          "observability",
          "trust",
          "evidence");

  @ArchTest static final ArchRule trustKnowsOnlyTls = mayUse("trust", "tls");

  @ArchTest
  static final ArchRule archiveKnowsNoNode = mayUse("archive", "core", "storage", "tls", "trust");

  @ArchTest
  static final ArchRule historyKnowsNoNode = mayUse("history", "archive", "core", "storage");

  /** The HTTP API shows the state and the failures of both, but reads only through the history. */
  @ArchTest
  static final ArchRule httpReadsNeitherTheArchiveNorKeptFiles =
      noClasses()
          .that()
          .resideInAPackage(ROOT + ".http..")
          .should()
          .dependOnClassesThat(
              resideInAnyPackage(ROOT + ".archive..", ROOT + ".storage.kept..")
                  .and(not(nameMatching(".*[.$](Archive|Status|Gap|\\w+Exception)"))))
          .orShould()
          .accessTargetWhere(
              describe(
                  "uses the archive for more than its state",
                  access ->
                      access.getTargetOwner().isEquivalentTo(Archive.class)
                          && !access.getName().matches("status|failures|keepsVersions")));

  @ArchTest static final ArchRule jsonKnowsNoPart = mayUse("json");

  /** Every other package takes its factory from {@code JsonFactories}. */
  @ArchTest
  static final ArchRule onlyJsonConfiguresJson =
      noClasses()
          .that()
          .resideOutsideOfPackage(ROOT + ".json")
          .should()
          .callCodeUnitWhere(
              describe(
                  "creates or configures a factory, parser or generator of Jackson",
                  call ->
                      call.getTargetOwner().getPackageName().startsWith("tools.jackson")
                          && (call.getName()
                                  .matches("builder|rebuild|configure|enable|disable|set.*")
                              || call.getTarget().getFullName().contains("Factory.<init>"))));

  /** The served catalog may be older than the one in force, so a step would drop live entries. */
  @ArchTest
  static final ArchRule noStepCanReachTheServedCatalog =
      noClasses()
          .that()
          .haveNameMatching(
              ".*[.]compaction[.](Round|Situation|Survey|DroppedAppends|Step(Audit|Builder|Lookup|Planner))([$].*)?")
          .should()
          .dependOnClassesThat(
              nameMatching(".*[.](KeptLog|ServedCatalog|MasterContext|LocalHistory)"));

  /** The two exceptions are no live view: each remembers a choice among the replicators. */
  @ArchTest
  static final ArchRule onlyReplicatorsHoldsTheReplicators =
      noFields()
          .that()
          .areNotDeclaredIn(Replicators.class)
          .and()
          .haveFullNameNotMatching(".*[.](LinearizableReads.quickest|LogComparison.reconciled)")
          .should(
              have(
                  describe(
                      "a collection of replicators",
                      (JavaField field) ->
                          !field.getRawType().isEquivalentTo(SecondaryReplicator.class)
                              && field.getAllInvolvedRawTypes().stream()
                                  .anyMatch(
                                      type -> type.isEquivalentTo(SecondaryReplicator.class)))));

  @ArchTest static final ArchRule tlsKnowsNoPart = mayUse("tls");

  /** These classes give their clients a {@code StrictSslContext}. */
  @ArchTest
  static final ArchRule everyHttpClientChecksItsServer =
      noClasses()
          .that()
          .haveNameNotMatching(".*[.]JdkHttpService")
          .should()
          .callMethod(HttpClient.class, "newBuilder")
          .orShould()
          .callMethod(HttpClient.class, "newHttpClient");

  /**
   * All other code changes files through {@code Disk} or {@code DurableFiles}, so that the changes
   * survive a power cut. Any class may create a temporary file.
   */
  @ArchTest
  static final ArchRule filesChangeOnlyDurably =
      noClasses()
          .that()
          .resideOutsideOfPackage(ROOT + ".storage.disk")
          .and()
          .haveNameNotMatching(
              Stream.of(
                      "NodeProcess", // log output
                      "NodeOutputPrinter", // reads that output
                      "TerminalLines", // the history of a terminal
                      "DirectoryHandover", // a hint for a running process
                      "OtherReplicas", // the hint last-master
                      "FileAccess") // deletes its temporary file
                  .collect(Collectors.joining("|", ".*[.](", ")")))
          .should()
          .accessTargetWhere(
              describe(
                  "can change a file without an fsync",
                  access -> CHANGES_A_FILE.matcher(access.getTarget().getFullName()).lookingAt()));

  /** Every holder of evidence can verify it without a node. */
  @ArchTest static final ArchRule evidenceKnowsOnlyTheRules = mayUse("evidence", "core", "trust");

  @ArchTest static final ArchRule configurationKnowsNoPart = mayUse("config", "core");

  @ArchTest
  static final ArchRule observabilityKnowsNoPart = mayUse("observability", "core", "config");

  /** The package root contains the entry points, so no other package may use it. */
  @ArchTest
  static final ArchRule nothingCallsUpToTheRoot =
      noClasses()
          .that()
          .resideInAPackage(ROOT + ".(*)..")
          .should()
          .dependOnClassesThat()
          .resideInAPackage(ROOT)
          .allowEmptyShould(true);

  /** Covers every package, also those within a part such as {@code http.read}. */
  @ArchTest
  static final ArchRule packagesHaveNoCycles =
      slices()
          .matching(ROOT + ".(**)")
          .should()
          .beFreeOfCycles()
          .because("packages in a cycle can only be understood together");

  /**
   * The HTTP API uses only {@code node.api}, and the rules of reads and claims that build on it.
   */
  @ArchTest
  static final ArchRule httpCallsTheNodeThroughItsApi =
      noClasses()
          .that()
          .resideInAPackage(ROOT + ".http..")
          .should()
          .dependOnClassesThat(
              resideInAPackage(ROOT + ".node..")
                  .and(
                      not(
                          resideInAnyPackage(
                              ROOT + ".node.api", ROOT + ".node.read", ROOT + ".node.claim"))));

  /** Without I/O, threads, randomness and logging, plain unit tests can cover {@code core}. */
  @ArchTest
  static final ArchRule coreUsesThePurePartsOfTheJdk =
      classes()
          .that()
          .resideInAPackage(ROOT + ".core..")
          .should()
          .onlyDependOnClassesThat(resideInAPackage(ROOT + ".core..").or(pure()))
          .allowEmptyShould(true);

  @ArchTest
  static final ArchRule coreDrawsNoRandomNumbers =
      noClasses()
          .that()
          .resideInAPackage(ROOT + ".core..")
          .should()
          .callMethod(Math.class, "random")
          .orShould()
          .callMethod(UUID.class, "randomUUID")
          .orShould()
          .callMethod(RandomGenerator.class, "getDefault")
          .orShould()
          .callMethod(RandomGenerator.class, "of", String.class)
          .allowEmptyShould(true)
          .because("core gets random numbers as arguments, so that a run can be repeated");

  @ArchTest
  static final ArchRule coreAndNodeReadNoClock =
      noClasses()
          .that()
          .resideInAnyPackage(ROOT + ".core..", ROOT + ".node..")
          .and()
          .doNotHaveFullyQualifiedName(ROOT + ".node.local.NodeThread")
          .should()
          .accessTargetWhere(
              describe(
                  "a clock is read",
                  access -> READS_A_CLOCK.matcher(access.getTarget().getFullName()).lookingAt()))
          .because("times come as arguments or from the NodeLoop, which the simulator replaces");

  @ArchTest
  static final ArchRule micronautStaysAtTheEdge =
      noClasses()
          .that(
              not(
                  resideInAnyPackage(
                      ROOT + ".server..",
                      ROOT + ".http..",
                      ROOT + ".config..",
                      ROOT + ".cluster..",
                      ROOT + ".observability..",
                      ROOT + ".cli..",
                      ROOT + ".replication.http..")))
          .should()
          .dependOnClassesThat()
          .resideInAPackage("io.micronaut..")
          .allowEmptyShould(true);

  /** Micronaut's binding ignores unknown names, and the jar has no bean validation. */
  @ArchTest
  static final ArchRule controllersParseTheirOwnInput =
      noClasses()
          .that()
          .resideInAPackage(ROOT + ".http..")
          .should()
          .dependOnClassesThat(
              nameMatching("io.micronaut.http.annotation.(Body|QueryValue)|jakarta.validation.*"))
          .because("QueryParameters and StrictJsonReader reject what a route does not know");

  /** Permits a package to use itself, {@code json}, the named parts of replog, and any library. */
  private static ArchRule mayUse(String part, String... others) {
    String[] allowed =
        Stream.concat(Stream.of(part, "json", "text"), Stream.of(others))
            .map(name -> ROOT + "." + name + "..")
            .toArray(String[]::new);
    DescribedPredicate<JavaClass> otherParts =
        resideInAPackage(ROOT + "..").and(not(resideInAnyPackage(allowed)));
    return noClasses()
        .that()
        .resideInAPackage(ROOT + "." + part + "..")
        .should()
        .dependOnClassesThat(otherParts.as("reside outside of " + String.join(", ", allowed)))
        .allowEmptyShould(true);
  }

  private static DescribedPredicate<JavaClass> pure() {
    Set<String> packages =
        Set.of(
            "java.lang",
            "java.lang.annotation",
            "java.lang.invoke",
            "java.lang.runtime",
            "java.nio.charset",
            "java.util",
            "java.util.function",
            "java.util.stream",
            "org.jspecify.annotations");
    Set<String> types =
        Set.of(
            "java.nio.Buffer",
            "java.nio.BufferOverflowException",
            "java.nio.BufferUnderflowException",
            "java.nio.ByteBuffer",
            "java.nio.ByteOrder",
            "java.security.MessageDigest",
            "java.security.NoSuchAlgorithmException",
            "java.time.Duration",
            "java.util.random.RandomGenerator",
            "java.util.zip.CRC32C",
            "java.util.zip.Checksum");
    Set<String> impure =
        Set.of(
            "java.lang.Process",
            "java.lang.ProcessBuilder",
            "java.lang.Runtime",
            "java.lang.Thread",
            "java.lang.ThreadLocal",
            "java.util.Random",
            "java.util.Scanner",
            "java.util.Timer",
            "java.util.TimerTask");
    return describe(
        "are pure parts of the JDK",
        type -> {
          JavaClass base = type.getBaseComponentType();
          String name = base.getName();
          return base.isPrimitive()
              || types.contains(name)
              || (packages.contains(base.getPackageName())
                  && impure.stream().noneMatch(i -> name.equals(i) || name.startsWith(i + "$")));
        });
  }
}
