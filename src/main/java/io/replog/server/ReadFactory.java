package io.replog.server;

import io.micronaut.context.annotation.Factory;
import io.replog.config.NodeSettings.Detection;
import io.replog.http.response.ReaderThreads;
import io.replog.http.settings.Timeouts;
import io.replog.node.api.Node;
import io.replog.node.claim.ClaimLimits;
import io.replog.node.claim.Claims;
import io.replog.node.local.NodeLoop;
import io.replog.node.read.ChangeJournal;
import io.replog.node.read.FeedWaiters;
import io.replog.node.read.IsolationWatch;
import io.replog.node.read.MasterCalls;
import io.replog.node.read.MasterContact;
import io.replog.node.read.ReadIndex;
import io.replog.node.read.Renewals;
import jakarta.inject.Named;
import jakarta.inject.Singleton;
import java.util.concurrent.Executor;

/** Gives the controllers the node's rules for reads and claims, which know no framework. */
@Factory
public final class ReadFactory {
  /** The node's thread as a bean. The thread outlives the framework's context. */
  public record Loop(NodeLoop thread) {}

  @Singleton
  MasterContact masterContact(Node node, Loop loop, MasterCalls calls) {
    return new MasterContact(node, loop.thread(), calls);
  }

  @Singleton
  Renewals renewals(Node node, Loop loop, MasterContact master) {
    return new Renewals(node, loop.thread(), master);
  }

  @Singleton
  ReadIndex readIndex(
      Node node, Loop loop, MasterContact master, Renewals renewals, Timeouts timeouts) {
    return new ReadIndex(node, loop.thread(), master, renewals, timeouts.confirmation());
  }

  @Singleton
  Claims claims(
      Node node,
      Loop loop,
      ReadIndex readIndex,
      @Named(ReaderThreads.LONG_READERS) Executor longReaders) {
    return new Claims(node, loop.thread(), readIndex, longReaders, ClaimLimits.DEFAULT);
  }

  @Singleton
  ChangeJournal changeJournal(Node node, @Named(ReaderThreads.READERS) Executor readers) {
    return new ChangeJournal(node, readers, Runtime.getRuntime().maxMemory() / 64);
  }

  @Singleton
  IsolationWatch isolationWatch(Node node, Loop loop, ReadIndex readIndex, Detection detection) {
    return new IsolationWatch(node, loop.thread(), readIndex, detection.unhealthy());
  }

  @Singleton
  FeedWaiters feedWaiters(Node node, Loop loop) {
    return new FeedWaiters(node, loop.thread()::execute);
  }
}
