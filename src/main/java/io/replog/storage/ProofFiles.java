package io.replog.storage;

import io.replog.storage.disk.Disk;
import io.replog.storage.disk.DiskFile;
import io.replog.storage.disk.StorageException;
import io.replog.storage.disk.UnreadableException;
import io.replog.storage.log.DamagedFileException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * The directory {@code evidence} in a data directory. It holds one JSON file for each node that was
 * caught sending contradictory signed statements, with the proof. {@code EquivocationProofs} reads
 * these files when the node starts, and writes a file for each new proof. Only an operator deletes
 * them. Not thread-safe.
 */
public final class ProofFiles {
  private static final String DIRECTORY = "evidence";
  private static final String EXTENSION = ".json";
  private static final String TEMPORARY = DIRECTORY + "/proof.tmp";
  private static final int MAX_BYTES = 16 << 10;

  private final Disk disk;

  public ProofFiles(DataDirectory directory) {
    this.disk = directory.disk();
  }

  /**
   * Reads all proofs. The keys are the full paths of the files.
   *
   * @throws StorageException if a file cannot be read
   */
  public Map<String, String> read() {
    Map<String, String> texts = new LinkedHashMap<>();
    try {
      for (String name : disk.list(DIRECTORY)) {
        if (name.endsWith(EXTENSION)) {
          String path = DIRECTORY + "/" + name;
          try (DiskFile file = disk.open(path, Disk.Access.READ)) {
            ByteBuffer bytes = ByteBuffer.allocate((int) Math.min(file.size(), MAX_BYTES));
            file.read(bytes, 0);
            texts.put(disk.describe(path), StandardCharsets.UTF_8.decode(bytes.flip()).toString());
          }
        }
      }
    } catch (UnreadableException sector) {
      throw new DamagedFileException(
          sector,
          "Replace this proof with the file of the same name from another node, or delete it");
    } catch (IOException e) {
      throw StorageException.of(disk.describe(DIRECTORY), e);
    }
    return texts;
  }

  /**
   * Writes the proof against a node. The file is durable on return.
   *
   * @param node the id of the node, which becomes the name of the file
   * @return the full path of the file
   * @throws StorageException if the file could not be written
   */
  public String write(String node, String text) {
    String path = DIRECTORY + "/" + node + EXTENSION;
    try {
      if (!disk.exists(DIRECTORY)) {
        disk.createDirectory(DIRECTORY);
        disk.syncDirectory("");
      }
      disk.delete(TEMPORARY);
      try (DiskFile file = disk.open(TEMPORARY, Disk.Access.CREATE)) {
        file.write(StandardCharsets.UTF_8.encode(text), 0);
        file.force();
      }
      disk.rename(TEMPORARY, path);
      disk.syncDirectory(DIRECTORY);
    } catch (IOException e) {
      throw StorageException.of(disk.describe(path), e);
    }
    return disk.describe(path);
  }
}
