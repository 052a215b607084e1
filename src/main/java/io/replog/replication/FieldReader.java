package io.replog.replication;

import io.replog.core.ArchiveState;
import io.replog.core.Condition;
import io.replog.core.Configuration;
import io.replog.core.EpochClock;
import io.replog.core.Hash;
import io.replog.core.LogStart;
import io.replog.core.Membership;
import io.replog.core.Seat;
import io.replog.evidence.Attestation;
import io.replog.evidence.Equivocation;
import io.replog.evidence.LogHead;
import io.replog.evidence.Signature;
import io.replog.evidence.Signed;
import io.replog.replication.PeerMessage.DiskReport;
import io.replog.replication.PeerMessage.Heads;
import io.replog.replication.PeerMessage.Mastership;
import io.replog.replication.PeerMessage.ReplicaStatus;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Reads the fields of a message that {@link FieldWriter} has written. Throws {@link
 * java.nio.BufferUnderflowException} if a field extends beyond the buffer.
 */
final class FieldReader {
  private static final int MAX_CONDITIONS = 32;

  private final ByteBuffer in;

  FieldReader(ByteBuffer in) {
    this.in = in;
  }

  boolean flag() throws MalformedMessageException {
    byte value = in.get();
    if (value != 0 && value != 1) {
      throw new MalformedMessageException("invalid flag " + (value & 0xff));
    }
    return value == 1;
  }

  long number() {
    return in.getLong();
  }

  UUID id() {
    return new UUID(in.getLong(), in.getLong());
  }

  @Nullable UUID idOrNull() throws MalformedMessageException {
    return flag() ? id() : null;
  }

  Hash hash() {
    return Hash.read(in);
  }

  @Nullable Hash hashOrNull() throws MalformedMessageException {
    return flag() ? hash() : null;
  }

  String text() throws MalformedMessageException {
    int length = count(FieldWriter.MAX_TEXT, "bytes of text");
    if (length > in.remaining()) {
      throw new MalformedMessageException("a text extends beyond the end of the message");
    }
    byte[] bytes = new byte[length];
    in.get(bytes);
    return new String(bytes, StandardCharsets.UTF_8);
  }

  @Nullable String textOrNull() throws MalformedMessageException {
    return flag() ? text() : null;
  }

  Mastership masterEpoch() {
    return new Mastership(id(), number(), id());
  }

  Membership membership() throws MalformedMessageException {
    Configuration committed = configuration();
    return new Membership(committed, flag() ? configuration() : null);
  }

  private Configuration configuration() throws MalformedMessageException {
    long epoch = number();
    long version = number();
    int count = count(FieldWriter.MAX_SEATS, "seats");
    List<Seat> seats = new ArrayList<>(Math.min(count, in.remaining()));
    for (int i = 0; i < count; i++) {
      seats.add(new Seat(text(), idOrNull(), text()));
    }
    try {
      return new Configuration(epoch, version, seats);
    } catch (IllegalArgumentException e) {
      throw new MalformedMessageException("invalid configuration: " + e.getMessage());
    }
  }

  ReplicaStatus status() throws MalformedMessageException {
    return new ReplicaStatus(
        text(),
        id(),
        idOrNull(),
        number(),
        idOrNull(),
        number(),
        idOrNull(),
        start(),
        number(),
        hash(),
        number(),
        number(),
        hash(),
        membership(),
        textOrNull(),
        textOrNull());
  }

  Signed<LogHead> head() throws MalformedMessageException {
    String node = text();
    UUID cluster = id();
    long epoch = number();
    long number = number();
    long sequence = number();
    Hash hash = hash();
    try {
      return new Signed<>(new LogHead(node, cluster, epoch, number, sequence, hash), signature());
    } catch (IllegalArgumentException e) {
      throw new MalformedMessageException("invalid log head: " + e.getMessage());
    }
  }

  List<Signed<LogHead>> heads() throws MalformedMessageException {
    int count = count(Heads.MAX, "heads");
    List<Signed<LogHead>> heads = new ArrayList<>(count);
    for (int i = 0; i < count; i++) {
      heads.add(head());
    }
    return heads;
  }

  List<EpochClock> clocks() throws MalformedMessageException {
    List<EpochClock> clocks = new ArrayList<>();
    for (int left = count(EpochClock.MAX, "clocks"); left > 0; left--) {
      clocks.add(new EpochClock(number(), number(), number()));
    }
    return clocks;
  }

  /** Omits the conditions that only a later release knows. */
  List<Condition> conditions() throws MalformedMessageException {

    List<Condition> conditions = new ArrayList<>();
    for (int left = count(MAX_CONDITIONS, "conditions"); left > 0; left--) {
      String node = text();
      String name = text();
      long sinceMs = number();
      String detail = text();
      for (Condition.Kind kind : Condition.Kind.values()) {
        if (kind.name().equals(name)) {
          conditions.add(new Condition(node, kind, sinceMs, detail));
        }
      }
    }
    return conditions;
  }

  DiskReport disk() throws MalformedMessageException {
    return new DiskReport(text(), number(), number(), flag(), textOrNull());
  }

  List<DiskReport> disks() throws MalformedMessageException {
    List<DiskReport> disks = new ArrayList<>();
    for (int left = count(DiskReport.MAX_MASTERS, "disks"); left > 0; left--) {
      disks.add(disk());
    }
    return disks;
  }

  Signed<Attestation> attestation() throws MalformedMessageException {
    String node = text();
    UUID cluster = id();
    long sequence = number();
    long epoch = number();
    Hash hash = hash();
    try {
      return new Signed<>(new Attestation(node, cluster, sequence, epoch, hash), signature());
    } catch (IllegalArgumentException e) {
      throw new MalformedMessageException("invalid attestation: " + e.getMessage());
    }
  }

  Equivocation proof() throws MalformedMessageException {
    return Equivocation.of(statement(), statement())
        .orElseThrow(
            () ->
                new MalformedMessageException(
                    "invalid proof: the statements do not contradict each other"));
  }

  private Signed<?> statement() throws MalformedMessageException {
    return flag() ? head() : attestation();
  }

  private Signature signature() {
    byte[] bytes = new byte[Signature.BYTES];
    in.get(bytes);
    return Signature.of(bytes);
  }

  ArchiveState archiveState() throws MalformedMessageException {
    try {
      return new ArchiveState(ArchiveState.Use.of(number()), number(), number(), number());
    } catch (IllegalArgumentException e) {
      throw new MalformedMessageException("invalid state of the archive: " + e.getMessage());
    }
  }

  LogStart start() {
    return new LogStart(number(), hash(), number(), number());
  }

  @Nullable LogStart startOrNull() throws MalformedMessageException {
    return flag() ? start() : null;
  }

  private int count(int limit, String what) throws MalformedMessageException {
    int value = in.getShort() & 0xffff;
    if (value > limit) {
      throw new MalformedMessageException(
          value + " " + what + " in a message, the limit is " + limit);
    }
    return value;
  }
}
