package io.replog.storage;

import io.replog.storage.disk.StorageException;

/** Thrown by {@link DataDirectory#open} if the directory belongs to another node id. */
public final class WrongNodeException extends StorageException {
  WrongNodeException(String directory, String found, String wanted) {
    super(
        directory,
        "%s is the data of node %s; it cannot be opened as node %s. Correct --id or --data"
            .formatted(directory, found, wanted),
        null);
  }
}
