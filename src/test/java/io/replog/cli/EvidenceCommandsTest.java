package io.replog.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.replog.core.Entry;
import io.replog.core.FrameCodec;
import io.replog.core.Hash;
import io.replog.core.HashChain;
import io.replog.evidence.Attestation;
import io.replog.evidence.Equivocation;
import io.replog.evidence.KeyRing;
import io.replog.evidence.LogHead;
import io.replog.evidence.NodeSigner;
import io.replog.evidence.Receipt;
import io.replog.evidence.Signed;
import io.replog.trust.FileAccess;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine.Command;

/** Tests {@code keygen} and {@code verify-receipt}. */
class EvidenceCommandsTest {
  private static final UUID CLUSTER = new UUID(1, 2);
  private static final Hash ORIGIN = HashChain.origin(CLUSTER);
  private static final Entry ENTRY =
      FrameCodec.encode(
              new HashChain(), ORIGIN, 1, 1, 0, null, List.of("one\u001b[2J".getBytes(UTF_8)))
          .first();

  @Command(name = "replog")
  static final class Top {}

  @TempDir private Path directory;
  private Path keys = Path.of("");
  private StringWriter out = new StringWriter();
  private StringWriter err = new StringWriter();

  @BeforeEach
  void generateKeys() {
    keys = directory.resolve("keys");
    assertThat(replog("keygen", "--out", keys.toString(), "a", "b", "c", "d")).isZero();
  }

  private int replog(String... arguments) {
    out = new StringWriter();
    err = new StringWriter();
    return Commands.commandLine(new Top(), (kind, options) -> 0)
        .setOut(new PrintWriter(out, true))
        .setErr(new PrintWriter(err, true))
        .execute(arguments);
  }

  private int verify(String file, String... further) {
    return replog(
        Stream.concat(
                Stream.of("verify-receipt", file, "--keys", ring().toString()), Stream.of(further))
            .toArray(String[]::new));
  }

  private Path ring() {
    return keys.resolve("ring");
  }

  @Test
  void privateKeysAreReadableOnlyByOwner() throws IOException {
    assertThat(out.toString())
        .contains(
            "4 nodes tolerate 1 faulty (Byzantine); a receipt requires attestations of 3"
                + " nodes")
        .contains(keys.resolve("c.key") + "  private key, only for c");
    for (String node : List.of("a", "b", "c", "d")) {
      Path key = keys.resolve(node + ".key");
      assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(key)))
          .isEqualTo("rw-------");
      KeyRing.read(ring()).requireKeyOf(NodeSigner.read(key, node));
    }
  }

  @Test
  void keygenNeverOverwritesKeys() throws IOException {
    String before = Files.readString(keys.resolve("b.key"));
    assertThat(replog("keygen", "--out", keys.toString(), "e", "b")).isEqualTo(1);
    assertThat(err.toString()).contains("cannot write the keys", "b.key", "another directory");
    assertThat(Files.readString(keys.resolve("b.key"))).isEqualTo(before);
    assertThat(keys.resolve("e.key")).as("keygen writes all keys or none").doesNotExist();
    Files.delete(keys.resolve("b.key"));
    assertThat(replog("keygen", "--out", keys.toString(), "b")).isEqualTo(1);
    assertThat(err.toString()).contains("b.pub");
  }

  @Test
  void keygenWritesNoKeysThatAnotherUserCouldReplace(@TempDir Path shared) throws IOException {
    Files.setPosixFilePermissions(shared, PosixFilePermissions.fromString("rwxrwxrwx"));
    assumeTrue(FileAccess.replaceableAt(shared).isPresent(), "the temporary directory is private");

    assertThat(replog("keygen", "--out", shared.resolve("keys").toString(), "a")).isEqualTo(1);
    assertThat(err.toString()).contains("could replace the keys");
    assertThat(shared.resolve("keys/a.key")).doesNotExist();
  }

  @Test
  void keygenRejectsInvalidNodeIds() {
    assertThat(replog("keygen", "--out", keys.toString(), "../x")).isEqualTo(2);
    assertThat(err.toString()).contains("a node's id must be 1 to 128 letters");
    assertThat(replog("keygen", "--out", keys.toString(), "x", "x")).isEqualTo(2);
    assertThat(err.toString()).contains("each NODE must be given only once");
    assertThat(replog("keygen", "--out", keys.toString())).isEqualTo(2);
    assertThat(replog("keygen", "--out", directory.resolve("few").toString(), "x")).isZero();
    assertThat(out.toString()).contains("1 nodes cannot issue receipts; at least 4 are required");
  }

  @Test
  void acceptsReceiptWithEnoughAttestations() throws IOException {
    String file = file(receipt("a", "b", "c").toJson());
    assertThat(verify(file)).isZero();
    assertThat(out.toString())
        .contains("entry 1 of epoch 1 in cluster " + CLUSTER + ", 1970-01-01T00:00:00Z")
        .contains("message one [2J\n")
        .contains("attested by b")
        .endsWith("The receipt is valid: 3 of 4 nodes attest the entry, 3 are required\n");
    assertThat(verify(file, "--message", ENTRY.message())).isZero();
    assertThat(verify(file, "--output", "json")).isZero();
    assertThat(out.toString())
        .isEqualTo(
            """
            {"type":"receipt","holds":true,"attested":["a","b","c"],"cluster":"%s",\
            "discarded":[],"epoch":1,"hash":"%s","message":"one\\u001B[2J","needed":3,\
            "sequence":1,"faults":[]}
            """
                .formatted(CLUSTER, ENTRY.hash()));
  }

  @Test
  void readsReceiptFromStandardInput() {
    InputStream before = System.in;
    byte[] receipt = receipt("a", "b", "c").toJson().getBytes(UTF_8);
    try {
      System.setIn(new ByteArrayInputStream(receipt));
      assertThat(verify("-")).isZero();
      System.setIn(new ByteArrayInputStream(receipt));
      assertThat(replog("verify-receipt", "--keys", ring().toString())).isZero();
    } finally {
      System.setIn(before);
    }
  }

  @Test
  void reportsWhyReceiptIsInvalid() throws IOException {
    Receipt few = receipt("a", "b");
    assertThat(verify(file(few.toJson()))).isEqualTo(1);
    assertThat(err.toString())
        .contains("replog: 2 of 3 attestations that are needed are good")
        .endsWith("replog: the receipt is not valid\n");
    String forged = receipt("a", "b", "c").toJson().replace("\"node\":\"c\"", "\"node\":\"d\"");
    assertThat(verify(file(forged))).isEqualTo(1);
    assertThat(out.toString()).contains("ignored: d has not signed this");
    assertThat(verify(file(receipt("a", "b", "c").toJson()), "--message", "two")).isEqualTo(1);
    assertThat(err.toString())
        .contains("the receipt belongs to another message than the given one");
    assertThat(verify(file(few.toJson()), "--output", "json")).isEqualTo(1);
    assertThat(out.toString())
        .contains(
            "\"holds\":false", "\"faults\":[\"2 of 3 attestations that are needed are good\"]");
    assertThat(err.toString()).isEmpty();
  }

  @Test
  void verifiesProofOfEquivocation() throws IOException {
    Hash other = Hash.of(new byte[Hash.BYTES]);
    Equivocation proof = Equivocation.of(head(ENTRY.hash(), "a"), head(other, "a")).orElseThrow();
    String file = file(proof.toJson());
    assertThat(verify(file)).as("a lying node's answer to a request for a receipt").isOne();
    assertThat(err.toString()).contains("is a proof, not a receipt");
    assertThat(verify(file, "--proof")).isZero();
    assertThat(out.toString())
        .contains("a head 4 of epoch 2: entry 1 has hash " + other)
        .endsWith("The proof is valid: a has signed two contradictory statements\n");
    assertThat(verify(file, "--proof", "--output", "json")).isZero();
    assertThat(out.toString())
        .isEqualTo(
            "{\"type\":\"equivocation\",\"holds\":true,\"epoch\":2,\"kind\":\"heads\","
                + "\"node\":\"a\",\"faults\":[]}\n");
    assertThat(verify(file, "--proof", "--message", "x")).isEqualTo(2);
    assertThat(verify(file("{\"message\":\"forged\"," + proof.toJson().substring(1)), "--proof"))
        .isOne();
    assertThat(err.toString()).contains("unknown member message");
    assertThat(verify(file(proof.toJson().replace("\"node\":\"a\"", "\"node\":\"b\"")), "--proof"))
        .isOne();
    assertThat(err.toString())
        .contains("first: b has not signed this")
        .endsWith("replog: the proof is not valid\n");
  }

  @Test
  void rejectsTheReceiptOfAnotherSequence() throws IOException {
    String file = file(receipt("a", "b", "c").toJson());
    assertThat(verify(file, "--sequence", "1")).isZero();
    assertThat(verify(file, "--sequence", "2")).isOne();
    assertThat(err.toString()).contains("the receipt belongs to entry 1, not to 2");
    assertThat(verify(file, "--proof")).isOne();
  }

  @Test
  void rejectsTheReceiptOfAnotherCluster() throws IOException {
    var receipt = receipt("a", "b", "c");
    String file = file(receipt.toJson());
    assertThat(verify(file, "--cluster", receipt.cluster().toString())).isZero();
    assertThat(verify(file, "--cluster", "00000000-0000-0000-0000-00000000000f")).isOne();
    assertThat(err.toString()).contains("the receipt belongs to cluster " + receipt.cluster());
  }

  @Test
  void reportsUnreadableEvidence() throws IOException {
    assertThat(verify(file("{\"status\":404}"))).isEqualTo(1);
    assertThat(err.toString()).contains("is not a receipt or proof: member type must be a text");
    assertThat(verify(directory.resolve("none").toString())).isEqualTo(2);
    assertThat(err.toString()).startsWith("replog: cannot read ").contains("none");
    String receipt = file(receipt("a", "b", "c").toJson());
    assertThat(replog("verify-receipt", receipt, "--keys", keys.toString())).isEqualTo(2);
    assertThat(err.toString()).contains("a ring has from 1 to 100 public keys, not 0");
    assertThat(replog("verify-receipt", receipt)).isEqualTo(2);
    assertThat(err.toString()).contains("--keys");
  }

  private String file(String text) throws IOException {
    return Files.writeString(directory.resolve("evidence.json"), text).toString();
  }

  private Receipt receipt(String... nodes) {
    List<Signed<Attestation>> output =
        Stream.of(nodes)
            .map(node -> signer(node).sign(new Attestation(node, CLUSTER, 1, 1, ENTRY.hash())))
            .toList();
    return Receipt.of(CLUSTER, ENTRY, ORIGIN, KeyRing.read(ring()), output);
  }

  private Signed<LogHead> head(Hash hash, String node) {
    return signer(node).sign(new LogHead(node, CLUSTER, 2, 4, 1, hash));
  }

  private NodeSigner signer(String node) {
    return NodeSigner.read(keys.resolve(node + ".key"), node);
  }
}
