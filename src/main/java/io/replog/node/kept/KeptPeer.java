package io.replog.node.kept;

import io.replog.replication.PeerMessage.KeptMessage;
import io.replog.replication.PeerMessage.KeptStatus;
import java.util.function.Consumer;

/** Another node of the cluster, with its last status and the link that brought it. */
record KeptPeer(String node, KeptStatus status, long heardNanos, Consumer<KeptMessage> link) {}
