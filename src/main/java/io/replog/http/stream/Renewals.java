package io.replog.http.stream;

import io.replog.core.stream.StreamRow;
import io.replog.http.response.ClientConnection;
import io.replog.node.api.Node.Cancellable;
import jakarta.inject.Singleton;

/** Passes the uses of streams to the node. */
@Singleton
record Renewals(io.replog.node.read.Renewals renewals) {
  void renew(StreamRow row) {
    renewals.renew(row.name());
  }

  Cancellable keepAlive(StreamRow row, ClientConnection connection) {
    return renewals.keepAlive(row);
  }
}
