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
import io.replog.replication.PeerMessage.Mastership;
import io.replog.replication.PeerMessage.ReplicaStatus;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.UUID;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Writes the fields of a message into a buffer. Without a buffer, it only counts the bytes. */
final class FieldWriter {
  /** Maximum length of a node id or a URL, in bytes of UTF-8. */
  static final int MAX_TEXT = 4096;

  /** Maximum length of a text for people, in characters. Longer texts are truncated. */
  static final int MAX_TRUNCATED_TEXT = 1000;

  /** Maximum number of seats in a configuration: ten times the highest write concern. */
  static final int MAX_SEATS = 10_000;

  private final @Nullable ByteBuffer out;
  private int size;

  FieldWriter(@Nullable ByteBuffer out) {
    this.out = out;
  }

  /** Number of bytes written or counted so far. */
  int size() {
    return size;
  }

  FieldWriter type(int type) {
    size++;
    if (out != null) {
      out.put((byte) type);
    }
    return this;
  }

  FieldWriter flag(boolean value) {
    return type(value ? 1 : 0);
  }

  FieldWriter number(long value) {
    size += Long.BYTES;
    if (out != null) {
      out.putLong(value);
    }
    return this;
  }

  FieldWriter id(UUID value) {
    return number(value.getMostSignificantBits()).number(value.getLeastSignificantBits());
  }

  FieldWriter idOrNull(@Nullable UUID value) {
    return value == null ? flag(false) : flag(true).id(value);
  }

  FieldWriter hash(Hash value) {
    size += Hash.BYTES;
    if (out != null) {
      value.write(out);
    }
    return this;
  }

  FieldWriter hashOrNull(@Nullable Hash value) {
    return value == null ? flag(false) : flag(true).hash(value);
  }

  FieldWriter text(String value) {
    byte[] bytes = value.getBytes(StandardCharsets.UTF_8);
    if (bytes.length > MAX_TEXT) {
      throw new IllegalArgumentException(
          "text of " + bytes.length + " bytes in a message, the limit is " + MAX_TEXT);
    }
    size += Short.BYTES + bytes.length;
    if (out != null) {
      out.putShort((short) bytes.length).put(bytes);
    }
    return this;
  }

  FieldWriter textOrNull(@Nullable String value) {
    return value == null ? flag(false) : flag(true).text(value);
  }

  /**
   * Writes a text for people, truncated to {@value #MAX_TRUNCATED_TEXT} characters so that the
   * message can always be sent.
   */
  FieldWriter truncatedText(String value) {
    return text(
        value.length() <= MAX_TRUNCATED_TEXT ? value : value.substring(0, MAX_TRUNCATED_TEXT));
  }

  FieldWriter truncatedTextOrNull(@Nullable String value) {
    return value == null ? flag(false) : flag(true).truncatedText(value);
  }

  FieldWriter masterEpoch(Mastership value) {
    return id(value.clusterId()).number(value.epoch()).id(value.store());
  }

  FieldWriter start(LogStart value) {
    return number(value.sequence())
        .hash(value.hashBefore())
        .number(value.epochBefore())
        .number(value.timestampBefore());
  }

  FieldWriter archiveState(ArchiveState state) {
    return number(state.use().code())
        .number(state.urlDigest())
        .number(state.originFirst())
        .number(state.originChanges());
  }

  FieldWriter startOrNull(@Nullable LogStart value) {
    return value == null ? flag(false) : flag(true).start(value);
  }

  FieldWriter membership(Membership value) {
    configuration(value.committed());
    Configuration proposed = value.proposed();
    return proposed == null ? flag(false) : flag(true).configuration(proposed);
  }

  private FieldWriter configuration(Configuration value) {
    int seats = value.seats().size();
    if (seats > MAX_SEATS) {
      throw new IllegalArgumentException(
          "configuration with " + seats + " seats, the limit is " + MAX_SEATS);
    }
    number(value.epoch()).number(value.version());
    size += Short.BYTES;
    if (out != null) {
      out.putShort((short) seats);
    }
    for (Seat seat : value.seats()) {
      text(seat.node()).idOrNull(seat.store()).text(seat.url());
    }
    return this;
  }

  FieldWriter head(Signed<LogHead> value) {
    LogHead head = value.statement();
    return text(head.node())
        .id(head.cluster())
        .number(head.epoch())
        .number(head.number())
        .number(head.sequence())
        .hash(head.hash())
        .signature(value.signature());
  }

  FieldWriter heads(List<Signed<LogHead>> values) {
    return list(values, this::head);
  }

  FieldWriter clocks(List<EpochClock> values) {
    return list(values, one -> number(one.epoch()).number(one.millis()).number(one.byEpoch()));
  }

  FieldWriter disk(DiskReport value) {
    return truncatedText(value.node())
        .number(value.era())
        .number(value.erasedBefore())
        .flag(value.hasDeparted())
        .truncatedTextOrNull(value.problem());
  }

  FieldWriter disks(List<DiskReport> values) {
    return list(values, this::disk);
  }

  FieldWriter conditions(List<Condition> values) {
    return list(
        values,
        one ->
            text(one.node()).text(one.condition().name()).number(one.sinceMs()).text(one.detail()));
  }

  private <T> FieldWriter list(List<T> values, Consumer<T> write) {
    size += Short.BYTES;
    if (out != null) {
      out.putShort((short) values.size());
    }
    values.forEach(write);
    return this;
  }

  FieldWriter attestation(Signed<Attestation> value) {
    Attestation attestation = value.statement();
    return text(attestation.node())
        .id(attestation.cluster())
        .number(attestation.sequence())
        .number(attestation.epoch())
        .hash(attestation.hash())
        .signature(value.signature());
  }

  /**
   * Writes both statements. The flag before each is true for a log head, false for an attestation.
   */
  FieldWriter proof(Equivocation value) {
    return statement(value.first()).statement(value.second());
  }

  private FieldWriter statement(Signed<?> value) {
    return switch (value.statement()) {
      case LogHead head -> flag(true).head(new Signed<>(head, value.signature()));
      case Attestation attestation ->
          flag(false).attestation(new Signed<>(attestation, value.signature()));
    };
  }

  private FieldWriter signature(Signature value) {
    size += Signature.BYTES;
    if (out != null) {
      out.put(value.bytes());
    }
    return this;
  }

  FieldWriter status(ReplicaStatus value) {
    return text(value.node())
        .id(value.store())
        .idOrNull(value.clusterId())
        .number(value.promisedEpoch())
        .idOrNull(value.promisedTo())
        .number(value.logEpoch())
        .idOrNull(value.logEpochStore())
        .start(value.start())
        .number(value.lastSequence())
        .hash(value.lastHash())
        .number(value.durableSequence())
        .number(value.committedSequence())
        .hash(value.committedHash())
        .membership(value.membership())
        .textOrNull(value.activeNode())
        .textOrNull(value.activeUrl());
  }
}
