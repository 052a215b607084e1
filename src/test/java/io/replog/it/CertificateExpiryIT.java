package io.replog.it;

import static io.replog.it.TestAuthority.inDays;
import static io.replog.it.TestCertificates.write;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** What an operator sees before the end of a certificate. */
@Tag("slow")
@Tag("full")
@Timeout(600)
class CertificateExpiryIT {
  private static final Duration SOON = Duration.ofSeconds(90);
  private static final String EXPIRING = "replog_certificate_expiring";
  private static final String EXPIRY = "replog_certificate_expiry_seconds";

  @RegisterExtension final Processes processes = Processes.ofOneTest();

  private TestAuthority authority;
  private Path files;

  @Test
  void anExpiryIsAnnounced() throws Exception {
    authority = new TestAuthority("authority");
    files = Files.createDirectories(processes.newDirectory("trust"));
    Path authorities = Files.writeString(files.resolve("ca.pem"), authority.pem(inDays(80)));
    TestCluster cluster =
        TestCluster.with(processes)
            .secondaries(1)
            .setting("REPLOG_TLS_CA_FILE", "" + authorities)
            .setting("REPLOG_TLS_REQUIRED", "false")
            .make();
    Instant healthy = inDays(10);
    for (TestNode node : cluster.nodes()) {
      issue(node, healthy);
      node.process().setVariable("REPLOG_TLS_CERTIFICATE_FILE", "" + files.resolve(node.id()));
      node.process().setVariable("REPLOG_TLS_KEY_FILE", "" + files.resolve(node.id()));
    }
    TestNode master = cluster.start().master();
    TestNode secondary = cluster.secondary(0);
    assertThat(gauge(master, EXPIRY)).isEqualTo(healthy.getEpochSecond());
    assertThat(gauge(master, EXPIRING)).isZero();
    Wait.untilAsserted(
        "status answers",
        SOON,
        () ->
            assertThat(status(master).out()).contains("READ_WRITE").doesNotContain("certificate"));

    Instant ofAuthority = inDays(8);
    Instant ofSecondary = inDays(1);
    write(authorities, authority.pem(ofAuthority));
    issue(secondary, ofSecondary);
    Wait.until(
        "the gauges have the earliest ends",
        SOON,
        () ->
            gauge(master, EXPIRY) == ofAuthority.getEpochSecond()
                && gauge(secondary, EXPIRY) == ofSecondary.getEpochSecond());
    assertThat(cluster.nodes()).allMatch(node -> gauge(node, EXPIRING) == 1);
    Wait.untilAsserted(
        "status answers",
        SOON,
        () ->
            assertThat(status(master).out())
                .contains(
                    "master-0 needs a new certificate: CN=authority is valid only until "
                        + ofAuthority,
                    "secondary-0 needs a new certificate: CN=secondary-0 is valid only until "
                        + ofSecondary));
  }

  @Test
  void theCertificateOfASecretCausesNoWarning() throws Exception {
    files = Files.createDirectories(processes.newDirectory("trust"));
    Path secret = Files.writeString(files.resolve("secret"), "s".repeat(40));
    TestNode master =
        TestCluster.with(processes)
            .secondaries(0)
            .setting("REPLOG_CLUSTER_SECRET_FILE", "" + secret)
            .setting("REPLOG_TLS_REQUIRED", "false")
            .make()
            .start()
            .master();

    assertThat(gauge(master, EXPIRING)).isZero();
    assertThat(master.api().cluster().has("expiringCertificate")).isFalse();
  }

  private void issue(TestNode node, Instant end) throws Exception {
    write(files.resolve(node.id()), authority.issue(node.id(), end));
  }

  private Processes.Finished status(TestNode node) {
    var trust = Map.of("REPLOG_TLS_CA_FILE", "" + files.resolve("ca.pem"));
    return processes.run(trust, "", "status", "--url", "https://127.0.0.1:" + node.port());
  }

  private static long gauge(TestNode node, String name) {
    return node.api()
        .get("/prometheus")
        .body()
        .lines()
        .filter(line -> line.matches(name + "[ {].*"))
        .mapToLong(line -> (long) Double.parseDouble(line.substring(line.lastIndexOf(' '))))
        .findFirst()
        .orElseThrow();
  }
}
