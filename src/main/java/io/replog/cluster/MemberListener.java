package io.replog.cluster;

import java.util.Set;

/**
 * Receives the results of a {@link MemberSource} for a master. The methods may be called from any
 * thread and never block.
 */
public interface MemberListener {
  /** Called with the secondaries that the cluster should have. */
  void desired(Workload workload);

  /**
   * Called with the URLs at which secondaries are currently reachable. The URLs are IP addresses
   * and do not tell which secondary is there.
   */
  void located(Set<String> urls);

  /**
   * Called when the source could not be read. The last known members stay valid.
   *
   * @param why the reason in one line
   */
  void unavailable(String why);
}
