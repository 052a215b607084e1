package io.replog.replication;

import io.replog.replication.PeerMessage.Acknowledge;
import io.replog.replication.PeerMessage.ArchiveReport;
import io.replog.replication.PeerMessage.Attest;
import io.replog.replication.PeerMessage.CertifyRequest;
import io.replog.replication.PeerMessage.ClockReport;
import io.replog.replication.PeerMessage.Configure;
import io.replog.replication.PeerMessage.DeliveryFailed;
import io.replog.replication.PeerMessage.Diverged;
import io.replog.replication.PeerMessage.Fenced;
import io.replog.replication.PeerMessage.FetchRequest;
import io.replog.replication.PeerMessage.FetchResponse;
import io.replog.replication.PeerMessage.FreeSpace;
import io.replog.replication.PeerMessage.HashRequest;
import io.replog.replication.PeerMessage.HashResponse;
import io.replog.replication.PeerMessage.Heads;
import io.replog.replication.PeerMessage.HealthReport;
import io.replog.replication.PeerMessage.Heartbeat;
import io.replog.replication.PeerMessage.KeptChunk;
import io.replog.replication.PeerMessage.KeptRequest;
import io.replog.replication.PeerMessage.KeptStatus;
import io.replog.replication.PeerMessage.LeaveRequest;
import io.replog.replication.PeerMessage.LeaveResponse;
import io.replog.replication.PeerMessage.ReadIndexRequest;
import io.replog.replication.PeerMessage.ReadIndexResponse;
import io.replog.replication.PeerMessage.ReconcileLog;
import io.replog.replication.PeerMessage.Replicate;
import io.replog.replication.PeerMessage.ReportEquivocation;
import io.replog.replication.PeerMessage.ResetStoreId;
import io.replog.replication.PeerMessage.StandbyLag;
import io.replog.replication.PeerMessage.StatusRequest;
import io.replog.replication.PeerMessage.StatusResponse;
import io.replog.replication.PeerMessage.StepDown;
import io.replog.replication.PeerMessage.Subscribe;
import io.replog.replication.PeerMessage.VoteRequest;
import io.replog.replication.PeerMessage.VoteResponse;
import io.replog.replication.PeerMessage.WrongCluster;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;

/**
 * Encodes and decodes the messages between nodes, in protocol version {@value PeerHello#VERSION}.
 * Each direction of a stream has this format:
 *
 * <pre>
 * hello     see {@link PeerHello}
 * and for each message
 *   u32     length of the rest of the message in bytes
 *   u8      type
 *   fields  in the order of the record's components: numbers u64, ids 16 bytes, hashes 32,
 *           flags one, texts u16 length and UTF-8, lists u16 count, a flag before optional fields
 *   frames  the rest of the message, as in the log          only in messages with frames
 * </pre>
 *
 * All numbers are big-endian and have a fixed width. Varints would not help: in the messages that
 * every append needs ({@link Replicate}, {@link Acknowledge}), they would save less than the size
 * of a packet header.
 *
 * <p>This class does not check the frames, because they have their own checksums and the receiver
 * checks them before it stores them. So it does not detect that frames at the end of a message are
 * missing.
 */
public final class PeerMessageCodec {
  /** Length of the length field in bytes. */
  public static final int LENGTH_BYTES = 4;

  /**
   * Maximum length of a message in bytes, without the length field. A batch is one frame and is
   * never split. A request of 8 MiB contains at most 2.8 million empty messages, whose hashes and
   * lengths make a frame of 93 MB. The rest is for other frames in the same message.
   */
  public static final int MAX_BYTES = 128 << 20;

  private static final ByteBuffer NO_FRAMES = ByteBuffer.allocate(0).asReadOnlyBuffer();

  private static final int STATUS_REQUEST = 1;
  private static final int VOTE_REQUEST = 2;
  private static final int RECONCILE_LOG = 3;
  private static final int REPLICATE = 4;
  private static final int HEARTBEAT = 5;
  private static final int CONFIGURE = 6;
  private static final int HASH_REQUEST = 7;
  private static final int FETCH_REQUEST = 8;
  private static final int STEP_DOWN = 9;
  private static final int RESET_STORE_ID = 10;
  private static final int LEAVE_RESPONSE = 11;
  private static final int CERTIFY_REQUEST = 12;
  private static final int READ_INDEX_RESPONSE = 13;
  private static final int SUBSCRIBE = 14;
  private static final int HEADS = 33;
  private static final int REPORT_EQUIVOCATION = 34;
  private static final int ARCHIVE_REPORT = 35;
  private static final int KEPT_STATUS = 36;
  private static final int KEPT_REQUEST = 37;
  static final int KEPT_CHUNK = 38;
  private static final int HEALTH_REPORT = 39;
  private static final int CLOCK_REPORT = 40;
  private static final int STANDBY_LAG = 41;
  private static final int STATUS_RESPONSE = 65;
  private static final int VOTE_RESPONSE = 66;
  private static final int ACKNOWLEDGE = 67;
  private static final int FENCED = 68;
  private static final int WRONG_CLUSTER = 69;
  private static final int DIVERGED = 70;
  private static final int HASH_RESPONSE = 71;
  private static final int FETCH_RESPONSE = 72;
  private static final int DELIVERY_FAILED = 73;
  private static final int LEAVE_REQUEST = 74;
  private static final int ATTEST = 75;
  private static final int FREE_SPACE = 76;
  private static final int READ_INDEX_REQUEST = 77;

  private PeerMessageCodec() {}

  /**
   * Returns the number of bytes that {@link #encodeHead} writes: length, type and fields, without
   * the frames.
   *
   * @throws IllegalArgumentException if the message, a text or a list in it is too long
   */
  public static int headBytes(PeerMessage message) {
    FieldWriter counted = new FieldWriter(null);
    write(message, counted);
    long length = (long) counted.size() + frames(message).remaining();
    if (length > MAX_BYTES) {
      throw new IllegalArgumentException(
          "message of " + length + " bytes, the limit is " + MAX_BYTES);
    }
    return LENGTH_BYTES + counted.size();
  }

  /**
   * Returns the frames at the end of a message, empty if it has none. Callers must not modify the
   * buffer or its position.
   */
  public static ByteBuffer frames(PeerMessage message) {
    return switch (message) {
      case Replicate m -> m.frames();
      case FetchResponse m -> m.frames();
      case KeptChunk m -> m.bytes();
      default -> NO_FRAMES;
    };
  }

  /**
   * Writes a message without its frames. The caller must write the frames after it.
   *
   * @param headBytes result of {@link #headBytes} for the message
   * @param out buffer with room for that many bytes
   */
  public static void encodeHead(PeerMessage message, int headBytes, ByteBuffer out) {
    out.putInt(headBytes - LENGTH_BYTES + frames(message).remaining());
    write(message, new FieldWriter(out));
  }

  private static void write(PeerMessage message, FieldWriter out) {
    switch (message) {
      case Replicate m ->
          out.type(REPLICATE)
              .masterEpoch(m.mastership())
              .number(m.previousSequence())
              .hash(m.previousHash())
              .number(m.committedSequence())
              .flag(m.storedAwaited());
      case Acknowledge m ->
          out.type(ACKNOWLEDGE)
              .number(m.epoch())
              .id(m.store())
              .number(m.logEpoch())
              .number(m.receivedSequence())
              .number(m.storedSequence())
              .hash(m.storedHash())
              .number(m.durableSequence())
              .number(m.configurationEpoch())
              .number(m.configurationVersion())
              .number(m.round())
              .flag(m.writable());
      case ReadIndexRequest m ->
          out.type(READ_INDEX_REQUEST).number(m.id()).number(m.epoch()).id(m.store());
      case ReadIndexResponse m ->
          out.type(READ_INDEX_RESPONSE)
              .masterEpoch(m.mastership())
              .number(m.id())
              .number(m.committedSequence());
      case StatusRequest m ->
          out.type(STATUS_REQUEST)
              .text(m.node())
              .id(m.store())
              .text(m.url())
              .idOrNull(m.clusterId());
      case VoteRequest m -> out.type(VOTE_REQUEST).masterEpoch(m.mastership()).flag(m.preVote());
      case ReconcileLog m ->
          out.type(RECONCILE_LOG)
              .masterEpoch(m.mastership())
              .number(m.basedOnSequence())
              .hash(m.basedOnHash())
              .number(m.commonSequence())
              .hash(m.commonHash())
              .number(m.endSequence())
              .hash(m.endHash())
              .membership(m.membership())
              .startOrNull(m.newStart());
      case Heartbeat m ->
          out.type(HEARTBEAT)
              .masterEpoch(m.mastership())
              .text(m.node())
              .text(m.url())
              .number(m.committedSequence())
              .number(m.round())
              .number(m.keepFrom());
      case Configure m ->
          out.type(CONFIGURE).masterEpoch(m.mastership()).membership(m.membership());
      case HashRequest m -> out.type(HASH_REQUEST).number(m.sequence());
      case FetchRequest m -> out.type(FETCH_REQUEST).number(m.fromSequence());
      case Subscribe m ->
          out.type(SUBSCRIBE).number(m.fromSequence()).flag(m.isRenewal()).flag(m.hasReaders());
      case StandbyLag m -> out.type(STANDBY_LAG).text(m.node()).number(m.entries());
      case StepDown m -> out.type(STEP_DOWN).masterEpoch(m.mastership());
      case ResetStoreId m ->
          out.type(RESET_STORE_ID)
              .masterEpoch(m.mastership())
              .id(m.oldStore())
              .truncatedText(m.why());
      case LeaveResponse m ->
          out.type(LEAVE_RESPONSE)
              .masterEpoch(m.mastership())
              .flag(m.mayStop())
              .truncatedText(m.why());
      case StatusResponse m -> out.type(STATUS_RESPONSE).status(m.status());
      case VoteResponse m ->
          out.type(VOTE_RESPONSE)
              .number(m.epoch())
              .flag(m.preVote())
              .flag(m.granted())
              .truncatedText(m.reason())
              .status(m.status());
      case Fenced m -> out.type(FENCED).number(m.promisedEpoch()).idOrNull(m.promisedTo());
      case WrongCluster m -> out.type(WRONG_CLUSTER).id(m.clusterId());
      case Diverged m ->
          out.type(DIVERGED).number(m.epoch()).number(m.sequence()).truncatedText(m.detail());
      case HashResponse m ->
          out.type(HASH_RESPONSE)
              .number(m.sequence())
              .hashOrNull(m.hash())
              .number(m.firstSequence());
      case FetchResponse m -> out.type(FETCH_RESPONSE).number(m.fromSequence()).status(m.status());
      case DeliveryFailed m -> out.type(DELIVERY_FAILED).number(m.epoch()).truncatedText(m.why());
      case LeaveRequest m -> out.type(LEAVE_REQUEST).text(m.node()).id(m.store());
      case CertifyRequest m -> out.type(CERTIFY_REQUEST).masterEpoch(m.mastership()).head(m.head());
      case Attest m -> out.type(ATTEST).attestation(m.attestation());
      case Heads m -> out.type(HEADS).heads(m.heads());
      case ReportEquivocation m -> out.type(REPORT_EQUIVOCATION).proof(m.proof());
      case KeptStatus m ->
          out.type(KEPT_STATUS)
              .id(m.clusterId())
              .id(m.store())
              .flag(m.isFenced())
              .textOrNull(m.oldMaster())
              .number(m.firstSequence())
              .flag(m.hasCatalog())
              .flag(m.knowsOfNoCatalog())
              .number(m.sequence())
              .hashOrNull(m.catalog())
              .hashOrNull(m.next())
              .number(m.missingFiles())
              .truncatedTextOrNull(m.problem())
              .number(m.erasedBefore())
              .disk(m.disk())
              .disks(m.masters());
      case KeptRequest m ->
          out.type(KEPT_REQUEST).hash(m.name()).number(m.position()).flag(m.isSuspect());
      case KeptChunk m ->
          out.type(KEPT_CHUNK).hash(m.name()).number(m.position()).number(m.fileBytes());
      case ClockReport m -> out.type(CLOCK_REPORT).id(m.clusterId()).clocks(m.clocks());
      case ArchiveReport m -> out.type(ARCHIVE_REPORT).archiveState(m.state());
      case HealthReport m ->
          out.type(HEALTH_REPORT)
              .text(m.node())
              .number(m.serial())
              .conditions(m.conditions())
              .number(m.fsyncMillis())
              .number(m.lateMillis())
              .number(m.copiedSequence())
              .flag(m.isLow())
              .number(m.slowHandovers())
              .number(m.restedMillis());
      case FreeSpace m ->
          out.type(FREE_SPACE)
              .number(m.usableBytes())
              .number(m.lastSequence())
              .number(m.segmentBytes());
    }
  }

  /**
   * Decodes a message.
   *
   * @param in exactly one message, without the length field
   * @param owned true if the message may keep the buffer's array, false if the frames must be
   *     copied
   * @throws MalformedMessageException if the bytes are not a valid message
   */
  public static PeerMessage decode(ByteBuffer in, boolean owned) throws MalformedMessageException {
    try {
      int type = in.get() & 0xff;
      PeerMessage message = read(type, in, owned);
      if (in.hasRemaining()) {
        throw new MalformedMessageException(
            in.remaining() + " extra bytes in a message of type " + type);
      }
      return message;
    } catch (BufferUnderflowException e) {
      throw new MalformedMessageException("a field extends beyond the end of the message");
    }
  }

  private static PeerMessage read(int type, ByteBuffer in, boolean owned)
      throws MalformedMessageException {
    FieldReader fields = new FieldReader(in);
    return switch (type) {
      case REPLICATE ->
          new Replicate(
              fields.masterEpoch(),
              fields.number(),
              fields.hash(),
              fields.number(),
              fields.flag(),
              frames(in, owned));
      case ACKNOWLEDGE -> acknowledge(fields);
      case READ_INDEX_REQUEST ->
          new ReadIndexRequest(fields.number(), fields.number(), fields.id());
      case READ_INDEX_RESPONSE ->
          new ReadIndexResponse(fields.masterEpoch(), fields.number(), fields.number());
      case STATUS_REQUEST ->
          new StatusRequest(fields.text(), fields.id(), fields.text(), fields.idOrNull());
      case VOTE_REQUEST -> new VoteRequest(fields.masterEpoch(), fields.flag());
      case RECONCILE_LOG ->
          new ReconcileLog(
              fields.masterEpoch(),
              fields.number(),
              fields.hash(),
              fields.number(),
              fields.hash(),
              fields.number(),
              fields.hash(),
              fields.membership(),
              fields.startOrNull());
      case HEARTBEAT ->
          new Heartbeat(
              fields.masterEpoch(),
              fields.text(),
              fields.text(),
              fields.number(),
              fields.number(),
              fields.number());
      case CONFIGURE -> new Configure(fields.masterEpoch(), fields.membership());
      case HASH_REQUEST -> new HashRequest(fields.number());
      case FETCH_REQUEST -> new FetchRequest(fields.number());
      case SUBSCRIBE -> new Subscribe(fields.number(), fields.flag(), fields.flag());
      case STANDBY_LAG -> new StandbyLag(fields.text(), fields.number());
      case STEP_DOWN -> new StepDown(fields.masterEpoch());
      case RESET_STORE_ID -> new ResetStoreId(fields.masterEpoch(), fields.id(), fields.text());
      case LEAVE_RESPONSE -> new LeaveResponse(fields.masterEpoch(), fields.flag(), fields.text());
      case STATUS_RESPONSE -> new StatusResponse(fields.status());
      case VOTE_RESPONSE ->
          new VoteResponse(
              fields.number(), fields.flag(), fields.flag(), fields.text(), fields.status());
      case FENCED -> new Fenced(fields.number(), fields.idOrNull());
      case WRONG_CLUSTER -> new WrongCluster(fields.id());
      case DIVERGED -> new Diverged(fields.number(), fields.number(), fields.text());
      case HASH_RESPONSE -> new HashResponse(fields.number(), fields.hashOrNull(), fields.number());
      case FETCH_RESPONSE -> fetchResponse(fields, in, owned);
      case DELIVERY_FAILED -> new DeliveryFailed(fields.number(), fields.text());
      case LEAVE_REQUEST -> new LeaveRequest(fields.text(), fields.id());
      case CERTIFY_REQUEST -> new CertifyRequest(fields.masterEpoch(), fields.head());
      case ATTEST -> new Attest(fields.attestation());
      case HEADS -> new Heads(fields.heads());
      case REPORT_EQUIVOCATION -> new ReportEquivocation(fields.proof());
      case KEPT_STATUS ->
          new KeptStatus(
              fields.id(),
              fields.id(),
              fields.flag(),
              fields.textOrNull(),
              fields.number(),
              fields.flag(),
              fields.flag(),
              fields.number(),
              fields.hashOrNull(),
              fields.hashOrNull(),
              fields.number(),
              fields.textOrNull(),
              fields.number(),
              fields.disk(),
              fields.disks());
      case KEPT_REQUEST -> new KeptRequest(fields.hash(), fields.number(), fields.flag());
      case KEPT_CHUNK ->
          new KeptChunk(fields.hash(), fields.number(), fields.number(), frames(in, owned));
      case CLOCK_REPORT -> new ClockReport(fields.id(), fields.clocks());
      case ARCHIVE_REPORT -> new ArchiveReport(fields.archiveState());
      case HEALTH_REPORT ->
          new HealthReport(
              fields.text(),
              fields.number(),
              fields.conditions(),
              fields.number(),
              fields.number(),
              fields.number(),
              fields.flag(),
              fields.number(),
              fields.number());
      case FREE_SPACE -> new FreeSpace(fields.number(), fields.number(), fields.number());
      default -> throw new MalformedMessageException("unknown message type " + type);
    };
  }

  private static Acknowledge acknowledge(FieldReader fields) throws MalformedMessageException {
    return new Acknowledge(
        fields.number(),
        fields.id(),
        fields.number(),
        fields.number(),
        fields.number(),
        fields.hash(),
        fields.number(),
        fields.number(),
        fields.number(),
        fields.number(),
        fields.flag());
  }

  /** In the binary form the frames are last, in the record they are not. */
  private static FetchResponse fetchResponse(FieldReader fields, ByteBuffer in, boolean owned)
      throws MalformedMessageException {
    long fromSequence = fields.number();
    PeerMessage.ReplicaStatus status = fields.status();
    return new FetchResponse(fromSequence, frames(in, owned), status);
  }

  /** Returns the rest of the buffer and moves the position to its end. */
  private static ByteBuffer frames(ByteBuffer in, boolean owned) {
    if (owned) {
      ByteBuffer frames = in.slice();
      in.position(in.limit());
      return frames;
    }
    byte[] bytes = new byte[in.remaining()];
    in.get(bytes);
    return ByteBuffer.wrap(bytes);
  }
}
