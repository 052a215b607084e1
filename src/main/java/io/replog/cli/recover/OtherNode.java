package io.replog.cli.recover;

import io.replog.cli.access.ConnectionOptions;
import io.replog.client.ClientException;
import io.replog.client.ClusterView;
import io.replog.client.Credentials;
import io.replog.client.LogRecord;
import io.replog.client.ProblemException;
import io.replog.client.Read;
import io.replog.client.ReplogClient;
import io.replog.storage.recovery.OfflineLog;
import java.net.URI;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Another node whose log {@code replog recover} compares with the chosen log, which is to be
 * recovered. The fields from the node's response are null if a request to the node failed.
 *
 * @param node node id
 * @param epoch highest epoch that the node knows
 * @param finding result of the comparison as text; continues a sentence that begins with the node's
 *     name
 * @param verdict what the result means for the recovery
 */
record OtherNode(
    URI url,
    @Nullable String node,
    @Nullable Long lastSequence,
    @Nullable Long committedSequence,
    @Nullable Long epoch,
    String finding,
    Verdict verdict) {

  /** Says whether the other node's log is a better choice for the recovery. */
  enum Verdict {
    /** The other log has no entries that the chosen log lacks, or it ends in an older epoch. */
    NOT_BETTER,
    /** The other log has, or may have, committed entries that the chosen log lacks. */
    MAYBE_BETTER,
    /** A request to the node failed, so the logs could not be compared. */
    UNKNOWN,
    /** The node belongs to another cluster. */
    FOREIGN,
    /** The node is a master that accepts appends, so the cluster needs no recovery. */
    LEADS
  }

  /**
   * Requests the status of a node and compares its log with the chosen one.
   *
   * @param isNamed whether the user named the URL. A URL from the data directory gets the token
   *     only if the user trusts certain certificates: the directory may come from somebody else
   */
  static OtherNode ask(URI url, boolean isNamed, OfflineLog chosen) {
    try (ReplogClient client = connect(url, isNamed)) {
      ClusterView view = client.cluster();
      long last = Objects.requireNonNullElse(view.lastSequence(), 0L);
      long committed = Objects.requireNonNullElse(view.committedSequence(), 0L);
      String cluster = view.clusterId();
      String ours = String.valueOf(chosen.state().clusterId());
      if (cluster == null) {
        return of(url, view, "belongs to no cluster and has no log", Verdict.NOT_BETTER);
      }
      if (!cluster.equals(ours)) {
        String finding = "belongs to another cluster, %s, not to %s".formatted(cluster, ours);
        return of(url, view, finding, Verdict.FOREIGN);
      }
      if ("MASTER".equals(view.role()) && "READ_WRITE".equals(view.mode())) {
        return of(url, view, "is the active master and accepts appends", Verdict.LEADS);
      }
      return compare(url, view, client, chosen, last, committed);
    } catch (ClientException e) {
      String what = e instanceof ProblemException ? "rejected the request: " : "did not respond: ";
      String finding = what + e.getMessage();
      return new OtherNode(url, null, null, null, null, finding, Verdict.UNKNOWN);
    }
  }

  /** See {@link #ask} for the parameters. */
  static ReplogClient connect(URI url, boolean isNamed) {
    Credentials credentials = ConnectionOptions.credentialsFromEnvironment();
    return new ReplogClient(url, isNamed ? credentials : credentials.forUnproven(url));
  }

  private static OtherNode compare(
      URI url, ClusterView view, ReplogClient client, OfflineLog chosen, long last, long committed)
      throws ClientException {
    long mine = chosen.lastSequence();
    // compared first: the node may have trimmed all entries that this log has
    if (committed > mine) {
      String finding =
          "reports that entries up to %d are committed; %d of them are missing in this log"
              .formatted(committed, committed - mine);
      return of(url, view, finding, Verdict.MAYBE_BETTER);
    }
    LogRecord end = last == 0 ? null : record(client, last);
    long endEpoch = end == null ? 0 : end.epoch();
    LogRecord common = last >= mine && mine > 0 ? record(client, mine) : null;
    boolean prefix =
        mine == 0 || (common != null && String.valueOf(chosen.lastHash()).equals(common.hash()));
    if (last == mine && prefix) {
      return of(url, view, "has the same log", Verdict.NOT_BETTER);
    }
    if (last > mine && prefix) {
      String finding = "has this log and %d more entries".formatted(last - mine);
      return of(url, view, finding, Verdict.MAYBE_BETTER);
    }
    boolean later =
        endEpoch > chosen.lastEpoch() || (endEpoch == chosen.lastEpoch() && last > mine);
    String how = "ends with entry %d of epoch %d".formatted(last, endEpoch);
    return later
        ? of(
            url,
            view,
            how + ", which is newer than the last entry of this log",
            Verdict.MAYBE_BETTER)
        : of(url, view, how, Verdict.NOT_BETTER);
  }

  private static @Nullable LogRecord record(ReplogClient client, long sequence)
      throws ClientException {
    List<LogRecord> found = new ArrayList<>();
    client.log().showEntries().read(new Read(sequence, 1L, "local"), found::add);
    return found.isEmpty() ? null : found.getFirst();
  }

  private static OtherNode of(URI url, ClusterView view, String finding, Verdict verdict) {
    return new OtherNode(
        url,
        view.node(),
        view.lastSequence(),
        view.committedSequence(),
        view.epoch(),
        finding,
        verdict);
  }

  Map<String, @Nullable Object> json() {
    Map<String, @Nullable Object> json = new LinkedHashMap<>();
    json.put("url", url.toString());
    json.put("node", node);
    json.put("lastSequence", lastSequence);
    json.put("committedSequence", committedSequence);
    json.put("epoch", epoch);
    json.put("verdict", verdict.name());
    json.put("says", finding);
    return json;
  }
}
