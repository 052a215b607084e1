package io.replog.cli.stream;

import io.replog.cli.terminal.Failure;
import io.replog.client.ClientException;
import io.replog.client.OutageListener;
import java.io.PrintWriter;

/**
 * Tells the user of an endless command when it begins to wait for the cluster, why it still waits,
 * and when it ends.
 */
record OutageReport(PrintWriter err) implements OutageListener {
  @Override
  public void onOutage(ClientException cause) {
    err.println("replog: waiting for the cluster: " + Failure.text(cause));
  }

  @Override
  public void onNewCause(ClientException cause) {
    err.println("replog: the outage has a new cause: " + Failure.text(cause));
  }

  @Override
  public void onOutageEnd() {
    err.println("replog: the cluster answers again");
  }
}
