package io.replog.node.master;

import io.replog.core.AppendOutcome;
import io.replog.core.AppendOutcome.Appended;
import io.replog.core.AppendOutcome.Injected;
import io.replog.core.AppendRequest;
import io.replog.core.WriteConcern;
import io.replog.node.api.Node.Cancellable;
import io.replog.node.local.FaultGate;
import java.util.function.Consumer;

/**
 * Fault injection for appends. {@link ActiveMaster} passes all admitted appends through this class:
 * a share of them gets an error, either without being appended or as soon as this master has stored
 * them.
 */
record AppendFaults(FaultGate faults, Appends appends) {
  Cancellable append(AppendRequest request, Consumer<AppendOutcome> onResult) {
    return append(request, appends.timestamp(), onResult);
  }

  Cancellable append(AppendRequest request, long timestamp, Consumer<AppendOutcome> onResult) {
    if (!faults.shouldFail()) {
      return appends.assignSequence(request, timestamp, onResult);
    }
    if (!faults.faults().errorAfterWrite()) {
      onResult.accept(new Injected(false));
      return () -> {};
    }
    AppendRequest storedHere =
        new AppendRequest(
            request.payloads(),
            new WriteConcern.Copies(1),
            false,
            request.timeout(),
            request.expectedSequence(),
            request.key(),
            request.token(),
            request.keys());
    long sequence = appends.nextSequence();
    Cancellable handle =
        appends.assignSequence(
            storedHere,
            timestamp,
            outcome -> onResult.accept(outcome instanceof Appended ? new Injected(true) : outcome));
    appends.steps().onInjectedError(sequence);
    return handle;
  }
}
