package io.replog.storage.kept;

import io.replog.core.Cursor;
import io.replog.core.Hash;
import io.replog.core.HashChain;
import io.replog.core.LogStart;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The catalog that a node's readers get. While the node fetches files, it may be older than the
 * catalog in force. Code that decides which entries or files go must not use it, so this class does
 * not return its {@link Catalog}, which describes each method.
 */
public final class ServedCatalog {
  final Catalog catalog;

  ServedCatalog(Catalog catalog) {
    this.catalog = catalog;
  }

  public long start() {
    return catalog.start();
  }

  public LogStart boundary() {
    return catalog.boundary();
  }

  public LogStart messagesFrom() {
    return catalog.messagesFrom();
  }

  public Cursor lastGivenUpMessage() {
    return catalog.lastGivenUpMessage();
  }

  public long localFrom() {
    return catalog.localFrom();
  }

  public long elapsedMillis() {
    return catalog.elapsedMillis();
  }

  public List<Catalog.File> files() {
    return catalog.files();
  }

  public List<Catalog.File> filesFrom(long sequence) {
    return catalog.filesFrom(sequence);
  }

  public List<Catalog.File> localFiles() {
    return catalog.localFiles();
  }

  public List<Catalog.File> localFilesWithMessagesBefore(long sequence) {
    return catalog.localFilesWithMessagesBefore(sequence);
  }

  public Catalog.@Nullable File fileOf(long sequence) {
    return catalog.fileOf(sequence);
  }

  /** Returns the catalog's name. Encodes the whole catalog. */
  public Hash name() {
    return HashChain.ofContent(catalog.encode());
  }

  public boolean isSameAs(Catalog other) {
    return catalog.equals(other);
  }

  /** Writes the catalog's file again, and returns its name. */
  public Hash saveIn(KeptDirectory directory) {
    return directory.save(catalog);
  }
}
