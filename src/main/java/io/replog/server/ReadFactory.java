package io.replog.server;

import io.micronaut.context.annotation.Factory;
import io.replog.node.api.Node;
import io.replog.node.local.NodeLoop;
import io.replog.node.read.MasterCalls;
import io.replog.node.read.MasterContact;
import io.replog.node.read.ReadIndex;
import io.replog.node.read.Renewals;
import jakarta.inject.Singleton;

/** Gives the controllers the node's rules for reads, which know no framework. */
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
  ReadIndex readIndex(Node node, Loop loop, MasterContact master, Renewals renewals) {
    return new ReadIndex(node, loop.thread(), master, renewals);
  }
}
