package io.replog.node.master;

import io.replog.core.AppendOutcome;
import io.replog.core.AppendRequest;
import io.replog.core.Refusal;
import io.replog.node.api.MasterApi.ReadPermit;
import io.replog.node.api.Node.Cancellable;
import io.replog.node.stream.MasterLog;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The {@link MasterLog} of an {@link ActiveMaster}. */
record ActiveLog(
    Availability availability,
    Appends appends,
    AppendFaults faults,
    LinearizableReads reads,
    RequestQueue requests)
    implements MasterLog {
  @Override
  public @Nullable Refusal refusalOfAll() {
    return availability.refusalOfAll();
  }

  @Override
  public @Nullable Refusal refusalOfDeletion() {
    return availability.refusalOfDeletion();
  }

  @Override
  public boolean isHoldingRequests() {
    return requests.isHolding();
  }

  @Override
  public long nextSequence() {
    return appends.nextSequence();
  }

  @Override
  public int waiting() {
    return appends.waiting();
  }

  @Override
  public long timestamp() {
    return appends.timestamp();
  }

  @Override
  public Cancellable append(
      AppendRequest request, long timestamp, Consumer<AppendOutcome> onResult) {
    return faults.append(request, timestamp, onResult);
  }

  @Override
  public void appendOwn(AppendRequest request, Consumer<AppendOutcome> onResult) {
    var _ = appends.assignSequence(request, onResult);
  }

  @Override
  public void flush() {
    appends.flush();
  }

  @Override
  public void requestReadIndex(Consumer<ReadPermit> onResult) {
    reads.requestReadIndex(onResult);
  }
}
