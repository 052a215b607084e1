package io.replog.node.kept;

import org.jspecify.annotations.Nullable;

/**
 * Whether a node has the kept files that its readers need. {@link KeptReplica} computes the next
 * state from the {@link Facts} after each change, and nothing else decides that.
 *
 * @param expectsCatalog whether the cluster has a catalog, or may have one. A log may have
 *     restarted after a boundary, and not have reached the keep that tells of it
 * @param hasHadEnoughFiles whether the node has had all files since its log began, or those that
 *     {@link EarlyReadiness} asks of a master. A later catalog does not make the node unready
 * @param isReady whether the node may get requests
 */
record KeptState(boolean expectsCatalog, boolean hasHadEnoughFiles, boolean isReady) {
  /**
   * @param hasApplied whether the node knows a committed offer or keep
   * @param isCatalogInForce whether the newest of them names a catalog in force
   * @param knowsAll whether the node leads, and has applied every committed entry
   * @param hasServedFiles whether the served catalog reaches the log, and the node has all files of
   *     the catalog in force; null if it serves no catalog
   */
  record Facts(
      boolean isFenced,
      boolean hasApplied,
      boolean isCatalogInForce,
      boolean knowsAll,
      boolean peerHasCatalog,
      boolean peerKnowsOfNoCatalog,
      @Nullable Boolean hasServedFiles,
      boolean hasMissedErasure) {}

  static KeptState atStart(boolean isFenced) {
    return new KeptState(isFenced, false, !isFenced);
  }

  KeptState next(Facts facts) {
    boolean expects = expectsCatalog(facts);
    Boolean hasFiles = facts.hasServedFiles();
    boolean enough =
        hasHadEnoughFiles || (hasFiles == null ? facts.hasApplied() && !expects : hasFiles);
    return new KeptState(expects, enough, (enough || !expects) && !facts.hasMissedErasure());
  }

  KeptState withEnoughFiles(boolean enough) {
    return new KeptState(expectsCatalog, enough, isReady);
  }

  private boolean expectsCatalog(Facts facts) {
    if (facts.isCatalogInForce() || facts.knowsAll()) {
      return facts.isCatalogInForce();
    }
    return facts.peerHasCatalog()
        || (expectsCatalog && facts.isFenced() && !facts.peerKnowsOfNoCatalog());
  }
}
