package io.replog.cli.access;

import io.replog.cli.terminal.CommandFailedException;
import io.replog.evidence.BadKeyException;
import io.replog.evidence.KeyRing;
import io.replog.evidence.NodeKeys;
import io.replog.evidence.NodeSigner;
import io.replog.storage.disk.DurableFiles;
import io.replog.trust.FileAccess;
import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * The keys with which the nodes of a cluster sign their statements, as files in one directory: a
 * private key {@code NODE.key} and a public key {@code ring/NODE.pub} for each node. {@code keygen}
 * and {@code cluster --certified} generate them. The file {@code .unfinished} names the nodes
 * meanwhile, so that the next run completes their keys after a crash.
 */
public final class KeyFiles {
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

  private Path unfinished() {
    return directory.resolve(".unfinished");
  }

  /**
   * Generates the keys of these nodes if the directory has no keys yet. Otherwise checks that it
   * has the keys of exactly these nodes.
   *
   * @throws CommandFailedException if the keys belong to other nodes, or if a key is missing or
   *     unusable; the nodes of a key ring cannot change. Also if another user of this machine could
   *     replace the keys
   */
  public void generateOrCheck(List<String> nodes) throws IOException {
    if (Files.exists(unfinished()) || !hasKeys(nodes)) {
      generate(nodes);
    }
    if (Files.exists(publicKeyDirectory())) {
      refuseFilesOfOthers();
    }
    try {
      KeyRing ring = KeyRing.read(publicKeyDirectory());
      if (!ring.nodes().equals(new TreeSet<>(nodes))) {
        throw unusable(
            ("%s contains the keys of %s, but the nodes are %s; the nodes of a cluster cannot"
                    + " change once it has keys, so start it with the earlier nodes")
                .formatted(directory, ring.nodes(), nodes));
      }
      nodes.forEach(node -> ring.requireKeyOf(NodeSigner.read(privateKey(node), node)));
    } catch (BadKeyException e) {
      throw unusable(String.valueOf(e.getMessage()));
    }
  }

  private boolean hasKeys(List<String> nodes) throws IOException {
    if (Files.exists(publicKeyDirectory())) {
      try (Stream<Path> files = Files.list(publicKeyDirectory())) {
        if (files.findAny().isPresent()) {
          return true;
        }
      }
    }
    return nodes.stream().anyMatch(node -> Files.exists(privateKey(node)));
  }

  private CommandFailedException unusable(String why) {
    return new CommandFailedException(
        ("%s%nIf keys are empty or gone, as after a power cut, put back a copy of %s. Or move that"
                + " directory aside and repeat the command: the cluster then keeps its messages and"
                + " gets new keys, which do not fit earlier receipts")
            .formatted(why, directory));
  }

  /**
   * Generates a key pair for each of these nodes. Writes nothing if one of the files exists
   * already, unless the last run was interrupted: then it keeps that run's complete pairs.
   *
   * @throws IllegalArgumentException if a node id is not valid
   * @throws CommandFailedException if another user of this machine could replace the keys
   * @throws FileAlreadyExistsException if one of the files exists already
   */
  public void generate(List<String> nodes) throws IOException {
    Set<String> interrupted =
        new TreeSet<>(Files.exists(unfinished()) ? Files.readAllLines(unfinished()) : List.of());
    SecureRandom random = new SecureRandom();
    List<NodeKeys> keys = new ArrayList<>();
    for (String node : nodes) {
      keys.add(NodeKeys.generate(node, random));
      for (Path file : List.of(privateKey(node), publicKey(node))) {
        if (!interrupted.contains(node) && Files.exists(file, LinkOption.NOFOLLOW_LINKS)) {
          throw new FileAlreadyExistsException(file.toString());
        }
      }
    }
    DurableFiles.createDirectories(publicKeyDirectory());
    refuseFilesOfOthers();
    interrupted.addAll(nodes);
    DurableFiles.replace(unfinished(), String.join("\n", interrupted));
    for (NodeKeys one : keys) {
      if (!Files.exists(publicKey(one.node()))) { // the public key completes a pair
        DurableFiles.replace(privateKey(one.node()), one.privatePem(), DurableFiles.OWNER_ONLY);
        DurableFiles.replace(publicKey(one.node()), one.publicPem());
      }
    }
    nodes.forEach(interrupted::remove);
    if (interrupted.isEmpty()) {
      DurableFiles.delete(unfinished());
    } else {
      DurableFiles.replace(unfinished(), String.join("\n", interrupted));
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
}
