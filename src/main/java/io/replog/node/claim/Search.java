package io.replog.node.claim;

import io.replog.core.stream.StreamRow;
import io.replog.node.claim.Cutoff.Work;
import java.util.List;
import java.util.TreeSet;
import java.util.function.Consumer;

/** Finds one page of the streams of a pool that have a state. */
final class Search implements Scan {
  private final String reader;
  private final PoolView.Filter filter;
  private final Consumer<List<String>> onFound;
  private final TreeSet<Cutoff> found = new TreeSet<>();

  /**
   * @param onFound gets one name more than a page has, if there is a further page
   */
  Search(String reader, PoolView.Filter filter, Consumer<List<String>> onFound) {
    this.reader = reader;
    this.filter = filter;
    this.onFound = onFound;
  }

  @Override
  public void visit(StreamRow row, Work work) {
    boolean matches =
        switch (filter.state()) {
          case PARKED -> work == Work.PARKED;
          case DEFERRED -> work == Work.DEFERRED;
          case FAILING -> work.isBacklog() && row.job(reader).attempts() > 0;
          case WAITING, RUNNING, GONE -> throw new IllegalArgumentException("no row has " + filter);
        };
    if (matches && row.name().compareTo(filter.after()) > 0) {
      Cutoff place = filter.isByDueTime() ? Cutoff.of(reader, row) : new Cutoff(0, row.name());
      if (found.size() <= Backlog.SHOWN) {
        found.add(place);
      } else if (place.compareTo(found.getLast()) < 0) {
        found.add(place);
        found.removeLast();
      }
    }
  }

  @Override
  public Runnable result() {
    return () -> onFound.accept(found.stream().map(Cutoff::name).toList());
  }
}
