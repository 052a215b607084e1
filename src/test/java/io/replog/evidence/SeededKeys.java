package io.replog.evidence;

import java.security.PublicKey;
import java.security.SecureRandom;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Random;
import java.util.TreeMap;

/**
 * Key pairs for tests, which are the same in every run. They are not secret, because they follow
 * from the seed.
 */
public final class SeededKeys {
  private final Map<String, NodeKeys> keys = new LinkedHashMap<>();
  private final KeyRing ring;

  private SeededKeys(long seed, List<String> nodes) {
    SecureRandom random = new Seeded(seed);
    nodes.forEach(node -> keys.put(node, NodeKeys.generate(node, random)));
    ring = new KeyRing(publicKeys(keys.values()));
  }

  public static SeededKeys of(long seed, String... nodes) {
    return new SeededKeys(seed, List.of(nodes));
  }

  public static SeededKeys of(long seed, List<String> nodes) {
    return new SeededKeys(seed, nodes);
  }

  static NavigableMap<String, PublicKey> publicKeys(Collection<NodeKeys> nodes) {
    TreeMap<String, PublicKey> keys = new TreeMap<>();
    nodes.forEach(node -> keys.put(node.node(), Ed25519.publicKey(node.publicPem())));
    return keys;
  }

  public KeyRing ring() {
    return ring;
  }

  public NodeKeys of(String node) {
    NodeKeys found = keys.get(node);
    if (found == null) {
      throw new IllegalArgumentException("no keys of " + node);
    }
    return found;
  }

  public NodeSigner signer(String node) {
    return new NodeSigner(node, Ed25519.privateKey(of(node).privatePem()));
  }

  /** Returns the same bytes for the same seed. */
  private static final class Seeded extends SecureRandom {
    private final Random random;

    Seeded(long seed) {
      this.random = new Random(seed);
    }

    @Override
    public void nextBytes(byte[] bytes) {
      random.nextBytes(bytes);
    }
  }
}
