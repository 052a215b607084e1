package io.replog.evidence;

import io.replog.core.Hash;
import io.replog.core.HashChain;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.PublicKey;
import java.util.HashSet;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The public keys of all nodes, by node id. The operator copies them to every node and to everybody
 * who checks receipts.
 *
 * <p>Of {@code n} nodes up to {@code f = floor((n-1)/3)} may lie. A quorum has {@code q =
 * floor((n+f)/2)+1} nodes. Two quorums share at least {@code f+1} nodes, so they share an honest
 * one (Castro and Liskov, <i>Practical Byzantine Fault Tolerance</i>, 1999; for {@code n = 3f+1}
 * this is their {@code q = 2f+1}).
 *
 * <p>The ring must never change during the life of a cluster, because quorums of two different
 * rings may have no node in common. Immutable.
 */
public class KeyRing {
  /** The minimum number of nodes with which the cluster tolerates a lying node. */
  public static final int MIN_NODES = 4;

  /** The maximum number of nodes in a ring. */
  public static final int MAX = 100;

  /** The extension of a public key file. The name before it is the node id. */
  public static final String SUFFIX = ".pub";

  private final NavigableMap<String, PublicKey> keys;
  private final Hash digest;

  /** The result of checking a signature. */
  public enum Check {
    /** The node that the statement names has signed it. */
    GOOD,
    /** The ring has no key for that node. */
    UNKNOWN_NODE,
    /** The signature does not match the statement and that node's key. */
    BAD_SIGNATURE
  }

  KeyRing(NavigableMap<String, PublicKey> keys) {
    if (keys.isEmpty() || keys.size() > MAX) {
      throw new BadKeyException("a ring has from 1 to " + MAX + " public keys, not " + keys.size());
    }
    Set<PublicKey> distinct = new HashSet<>();
    for (Map.Entry<String, PublicKey> key : keys.entrySet()) {
      if (!distinct.add(key.getValue())) {
        throw new BadKeyException(
            "%s has the key of another node of the ring: each needs one of its own"
                .formatted(key.getKey()));
      }
    }
    this.keys = keys;
    this.digest = HashChain.ofContent(content(keys));
  }

  /**
   * Reads all files {@code NODE.pub} in a directory and ignores other files.
   *
   * @throws BadKeyException if there is no such file, or if one cannot be used; the message names
   *     the file
   */
  public static KeyRing read(Path directory) {
    TreeMap<String, PublicKey> keys = new TreeMap<>();
    try (DirectoryStream<Path> files = Files.newDirectoryStream(directory, "*" + SUFFIX)) {
      for (Path file : files) {
        String name = file.getFileName().toString();
        String node = name.substring(0, name.length() - SUFFIX.length());
        if (!NodeName.isValid(node)) {
          throw new BadKeyException(file + " is not named after a node: " + NodeName.ALLOWED);
        }
        keys.put(node, KeyFile.read(file, Ed25519::publicKey));
      }
    } catch (IOException e) {
      throw new BadKeyException("cannot read the keys in " + directory + ": " + e, e);
    }
    try {
      return new KeyRing(keys);
    } catch (BadKeyException e) {
      throw new BadKeyException(directory + ": " + e.getMessage(), e);
    }
  }

  /** The ids of the nodes in the ring. */
  public SortedSet<String> nodes() {
    return new TreeSet<>(keys.keySet());
  }

  /** The number of nodes, {@code n}. */
  public int size() {
    return keys.size();
  }

  /** The number of nodes that may lie, {@code f}. */
  public int maxFaulty() {
    return (keys.size() - 1) / 3;
  }

  /** The number of nodes that must attest an entry, {@code q}. */
  public int quorum() {
    return (keys.size() + maxFaulty()) / 2 + 1;
  }

  /** Returns whether the ring has enough nodes to tolerate a lying one. */
  public boolean toleratesFaults() {
    return keys.size() >= MIN_NODES;
  }

  /** The SHA-256 of all node ids and keys. It identifies the ring in a receipt. */
  public Hash digest() {
    return digest;
  }

  /** Checks whether the node that the statement names has signed it. */
  public Check check(Signed<?> signed) {
    PublicKey key = keys.get(signed.statement().node());
    if (key == null) {
      return Check.UNKNOWN_NODE;
    }
    return verifies(key, signed.statement().node(), signed.statement().bytes(), signed.signature())
        ? Check.GOOD
        : Check.BAD_SIGNATURE;
  }

  /** Verifies a signature. The simulator overrides this method with a faster check. */
  boolean verifies(PublicKey key, String node, byte[] bytes, Signature signature) {
    return Ed25519.verify(key, bytes, signature);
  }

  /**
   * Checks that the signer's private key matches the public key of its node in this ring.
   *
   * @throws BadKeyException if the ring has no key or a different key for that node
   */
  public void requireKeyOf(NodeSigner signer) {
    PublicKey key = keys.get(signer.node());
    if (key == null) {
      throw new BadKeyException("the ring has no public key of this node, " + signer.node());
    }
    if (!verifies(key, signer.node(), NodeSigner.probeBytes(signer.node()), signer.probe())) {
      throw new BadKeyException(
          "the private key of this node, %s, is not that of its public key in the ring"
              .formatted(signer.node()));
    }
  }

  private static byte[] content(NavigableMap<String, PublicKey> keys) {
    return CanonicalBytes.of(
        "replog/ring/1",
        out -> {
          out.writeShort(keys.size());
          for (Map.Entry<String, PublicKey> key : keys.entrySet()) {
            CanonicalBytes.write(out, key.getKey());
            CanonicalBytes.write(out, key.getValue().getEncoded());
          }
        });
  }
}
