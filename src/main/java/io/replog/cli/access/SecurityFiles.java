package io.replog.cli.access;

import io.replog.cli.terminal.CommandFailedException;
import io.replog.client.Credentials;
import io.replog.config.AccessProperty;
import io.replog.config.Property;
import io.replog.storage.disk.DurableFiles;
import io.replog.trust.BadTrustFileException;
import io.replog.trust.Certificates;
import io.replog.trust.ClusterAuthority;
import io.replog.trust.CredentialFile;
import io.replog.trust.FileAccess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The files with which {@code replog cluster --secure} enables access control and TLS: the secret
 * that the nodes share, an access token with all permissions, and the certificate authority that
 * clients must trust.
 */
public record SecurityFiles(Path directory) {
  private static final Set<PosixFilePermission> ALONE =
      PosixFilePermissions.fromString("rwx------");
  private static final FileAttribute<?> OWNER_ALONE = PosixFilePermissions.asFileAttribute(ALONE);

  Path secretFile() {
    return directory.resolve("cluster-secret");
  }

  Path tokensFile() {
    return directory.resolve("tokens");
  }

  public Path tokenFile() {
    return directory.resolve("token");
  }

  /**
   * Returns the file of the HTTP header with the token. {@code curl -H @FILE} reads it, so that the
   * token is not in curl's arguments, which other users can see.
   */
  public Path authorizationFile() {
    return directory.resolve("authorization");
  }

  public Path authorityFile() {
    return directory.resolve("ca.pem");
  }

  /** Returns whether the files have been created, also if a user has deleted one to renew it. */
  public boolean exist() {
    return Files.exists(secretFile()) || Files.exists(tokensFile());
  }

  /**
   * Creates the missing files. Always writes the file of the certificate authority again.
   *
   * @throws CommandFailedException if another user could have written the files, or can replace
   *     them; also if a secret is empty
   */
  public void createMissing() throws IOException {
    if (Files.notExists(directory, LinkOption.NOFOLLOW_LINKS)) {
      DurableFiles.createDirectories(directory, OWNER_ALONE);
    }
    PosixFileAttributes found =
        Files.readAttributes(directory, PosixFileAttributes.class, LinkOption.NOFOLLOW_LINKS);
    if (!found.isDirectory() || !found.permissions().equals(ALONE)) {
      throw new CommandFailedException(
          directory
              + " must be a directory with mode 700: otherwise another user may have written its"
              + " files. Delete it, or choose another directory with --data");
    }
    Path replaceable = FileAccess.replaceableAt(directory).orElse(null);
    if (replaceable != null) {
      throw new CommandFailedException(
          ("another user owns %s or may write to it, and so could replace the cluster's tokens."
                  + " Run chmod go-w on it, or choose another directory with --data")
              .formatted(replaceable));
    }
    refuseEmptySecrets();
    writeIfMissing(secretFile(), random() + "\n");
    if (!Files.exists(tokenFile())) {
      DurableFiles.delete(tokensFile()); // the nodes would accept only the earlier token
      DurableFiles.delete(authorizationFile());
      writeIfMissing(tokenFile(), random() + "\n");
    }
    String token = ConnectionOptions.readToken(tokenFile()) + "\n";
    writeIfMissing(tokensFile(), "admin operate " + token);
    if (isEmpty(authorizationFile())) {
      DurableFiles.delete(authorizationFile()); // no node reads it, and the token gives its content
    }
    writeIfMissing(authorizationFile(), "Authorization: Bearer " + token);
    DurableFiles.replace(authorityFile(), authorityPem(secretFile()));
  }

  /** A power cut can have emptied files that a version up to 0.6.0 has stored without an fsync. */
  private void refuseEmptySecrets() throws IOException {
    List<String> empty = new ArrayList<>();
    for (Path file : List.of(secretFile(), tokenFile(), tokensFile())) {
      if (isEmpty(file)) {
        empty.add(file.toString());
      }
    }
    if (!empty.isEmpty()) {
      throw new CommandFailedException(
          ("these files are empty, as after a power cut: %s%nPut back their copies. Or delete them"
                  + " and repeat the command with --secure: the cluster then keeps its messages and"
                  + " gets new secrets, and its clients need the new token and ca.pem")
              .formatted(String.join(", ", empty)));
    }
  }

  /** Also true for a file of zeros, which some file systems leave in place of lost content. */
  private static boolean isEmpty(Path file) throws IOException {
    if (!Files.isRegularFile(file)) {
      return false;
    }
    byte[] content = Files.readAllBytes(file);
    return Arrays.equals(content, new byte[content.length]);
  }

  /**
   * Creates a missing directory with mode 700. An existing directory must be safe from other users:
   * they could plant links in it, through which this user would read or write other files.
   *
   * @throws CommandFailedException if another user can create files in the directory, or replace it
   */
  public static void checkPrivate(Path directory) throws IOException {
    Path shared = FileAccess.createPrivate(directory, DurableFiles::createDirectories).orElse(null);
    if (shared != null) {
      throw new CommandFailedException(
          ("another user owns %s or may write to it, and could have planted links to your files."
               + " Choose another directory with --data, or use --ephemeral. If you trust all users"
               + " of this machine, set REPLOG_CLUSTER_SHARED_DATA=true")
              .formatted(shared));
    }
  }

  private static void writeIfMissing(Path file, String text) throws IOException {
    if (!Files.exists(file)) {
      DurableFiles.replace(file, text, DurableFiles.OWNER_ONLY);
    }
  }

  /**
   * Returns the certificates that clients of a cluster must trust, as PEM.
   *
   * @throws BadTrustFileException if the nodes' secret file cannot be used
   */
  public static String authorityPem(Path secretFile) {
    return ClusterAuthority.certificates(
            CredentialFile.read(secretFile, ClusterAuthority.MAX_FILE_BYTES))
        .stream()
        .map(Certificates::pem)
        .collect(Collectors.joining());
  }

  private static String random() {
    byte[] bytes = new byte[32];
    new SecureRandom().nextBytes(bytes);
    return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
  }

  /** Returns the settings with which the nodes use these files. */
  public Map<Property<?>, String> settings() {
    return Map.of(
        AccessProperty.SECRET_FILE, secretFile().toAbsolutePath().toString(),
        AccessProperty.TOKENS_FILE, tokensFile().toAbsolutePath().toString());
  }

  /** Returns the token and the trusted certificates for a client of the cluster. */
  public Credentials credentials() {
    return ConnectionOptions.credentials(
        Map.of(
            AccessProperty.TOKEN_FILE, tokenFile().toString(),
            AccessProperty.CA_FILE, authorityFile().toString()));
  }
}
