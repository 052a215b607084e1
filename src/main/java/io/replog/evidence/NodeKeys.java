package io.replog.evidence;

import java.security.KeyPair;
import java.security.SecureRandom;

/**
 * A node's key pair. Only the node itself may know the private key; everybody may know the public
 * key.
 */
public final class NodeKeys {
  private final String node;
  private final KeyPair pair;

  private NodeKeys(String node, KeyPair pair) {
    this.node = node;
    this.pair = pair;
  }

  /**
   * Generates a new key pair.
   *
   * @throws IllegalArgumentException if the node id is invalid
   */
  public static NodeKeys generate(String node, SecureRandom random) {
    NodeName.require(node);
    return new NodeKeys(node, Ed25519.generate(random));
  }

  public String node() {
    return node;
  }

  /** The private key as PEM (PKCS #8), the content of the file {@code NODE.key}. */
  public String privatePem() {
    return Ed25519.pem(Ed25519.PRIVATE, pair.getPrivate().getEncoded());
  }

  /** The public key as PEM (X.509), the content of the file {@code NODE.pub}. */
  public String publicPem() {
    return Ed25519.pem(Ed25519.PUBLIC, pair.getPublic().getEncoded());
  }
}
