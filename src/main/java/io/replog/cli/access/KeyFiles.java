package io.replog.cli.access;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.replog.cli.terminal.CommandFailedException;
import io.replog.evidence.KeyRing;
import io.replog.evidence.NodeKeys;
import io.replog.trust.FileAccess;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * The keys with which the nodes of a cluster sign their statements, as files in one directory: a
 * private key {@code NODE.key} and a public key {@code ring/NODE.pub} for each node. {@code keygen}
 * and {@code cluster --certified} generate them.
 */
public final class KeyFiles {
  /** Permissions of a file that only its owner may read. */
  public static final FileAttribute<?> OWNER_ONLY =
      PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------"));

  private final Path directory;

  public KeyFiles(Path directory) {
    this.directory = directory;
  }

  /** Returns the file of a node's private key. */
  public Path privateKey(String node) {
    return directory.resolve(node + ".key");
  }

  /** Returns the directory of the public keys. */
  public Path publicKeyDirectory() {
    return directory.resolve("ring");
  }

  private Path publicKey(String node) {
    return publicKeyDirectory().resolve(node + KeyRing.SUFFIX);
  }

  /**
   * Generates the keys of these nodes if the directory has no keys yet. Otherwise checks that it
   * has the keys of exactly these nodes.
   *
   * @throws CommandFailedException if the keys belong to other nodes, or if a private key is
   *     missing; the nodes of a key ring cannot change. Also if another user of this machine could
   *     replace the keys
   */
  public void generateOrCheck(List<String> nodes) throws IOException {
    if (!Files.exists(publicKeyDirectory())) {
      generate(nodes);
      return;
    }
    refuseFilesOfOthers();
    KeyRing existing = KeyRing.read(publicKeyDirectory());
    boolean hasPrivateKeys = nodes.stream().allMatch(node -> Files.exists(privateKey(node)));
    if (!hasPrivateKeys || !existing.nodes().equals(new TreeSet<>(nodes))) {
      throw new CommandFailedException(
          ("%s contains the keys of %s, but the nodes are %s; the nodes of a cluster cannot change"
                  + " once it has keys")
              .formatted(directory, existing.nodes(), nodes));
    }
  }

  /**
   * Generates a key pair for each of these nodes. Writes nothing if one of the files exists
   * already.
   *
   * @throws IllegalArgumentException if a node id is not valid
   * @throws CommandFailedException if another user of this machine could replace the keys
   * @throws FileAlreadyExistsException if one of the files exists already
   */
  public void generate(List<String> nodes) throws IOException {
    SecureRandom random = new SecureRandom();
    List<NodeKeys> keys = new ArrayList<>();
    for (String node : nodes) {
      keys.add(NodeKeys.generate(node, random));
      for (Path file : List.of(privateKey(node), publicKey(node))) {
        if (Files.exists(file)) {
          throw new FileAlreadyExistsException(file.toString());
        }
      }
    }
    Files.createDirectories(publicKeyDirectory());
    refuseFilesOfOthers();
    for (NodeKeys one : keys) {
      // create the file with its final mode: other users must not read the key at any moment
      write(privateKey(one.node()), one.privatePem(), OWNER_ONLY);
      write(publicKey(one.node()), one.publicPem());
    }
  }

  private void refuseFilesOfOthers() throws IOException {
    Optional<Path> replaceable = FileAccess.replaceableAt(publicKeyDirectory());
    if (replaceable.isPresent()) {
      throw new CommandFailedException(
          replaceable.get()
              + " belongs to another user, or that user may write to it, and so could replace the"
              + " keys. Choose another directory");
    }
  }

  /**
   * Checks that no other user can make a new file appear in another directory, with a link in its
   * path. The file's own directory may be open to all, as the volumes of a pod are.
   *
   * @throws CommandFailedException if another user can
   * @throws IOException if the file's directory does not exist
   */
  public static void refuseRedirection(Path file) throws IOException {
    Path parent = Objects.requireNonNull(file.toAbsolutePath().getParent());
    Optional<Path> replaceable = FileAccess.replaceableAt(parent);
    if (replaceable.isPresent()
        && (!replaceable.get().equals(parent)
            || FileAccess.belongsToOther(parent, LinkOption.NOFOLLOW_LINKS))) {
      throw new CommandFailedException(
          "%s belongs to another user, or that user may write to it, and so could redirect or replace files in %s. Choose another directory"
              .formatted(replaceable.get(), parent));
    }
  }

  static void write(Path file, String text, FileAttribute<?>... attributes) throws IOException {
    var options = Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
    try (OutputStream out =
        Channels.newOutputStream(Files.newByteChannel(file, options, attributes))) {
      out.write(text.getBytes(UTF_8));
    }
  }
}
