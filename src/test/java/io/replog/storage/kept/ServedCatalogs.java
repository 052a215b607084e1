package io.replog.storage.kept;

/** Lets checks look into the catalog that a node serves. */
public final class ServedCatalogs {
  private ServedCatalogs() {}

  /** Returns null if the node serves no catalog. */
  public static Catalog of(KeptLog kept) {
    ServedCatalog served = kept.published();
    return served == null ? null : served.catalog;
  }
}
