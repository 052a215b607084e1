package io.replog.client;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The result of an append that is in the log.
 *
 * @param satisfied whether the write concern was met before the timeout; if not, the entries are in
 *     the log nevertheless
 * @param replayed whether this is the result of an earlier append with the same key or message
 * @param json the unparsed response
 */
public record Appended(
    long firstSequence,
    long lastSequence,
    long epoch,
    boolean journal,
    boolean satisfied,
    boolean committed,
    boolean replayed,
    List<Copy> copies,
    String json) {

  /**
   * The copy on one node.
   *
   * @param ms how many milliseconds after the append the node had it, or null
   */
  public record Copy(String node, boolean stored, boolean durable, @Nullable Double ms) {}

  /** Returns the result for one message of a batch. Its {@link #json} is still the batch's. */
  public Appended part(int index) {
    long sequence = firstSequence + index;
    return new Appended(
        sequence, sequence, epoch, journal, satisfied, committed, replayed, copies, json);
  }

  static @Nullable Appended of(Json answer, boolean satisfied, boolean replayed, String json) {
    Long sequence = answer.number("sequence");
    Long first = sequence == null ? answer.number("firstSequence") : sequence;
    Long last = sequence == null ? answer.number("lastSequence") : sequence;
    if (first == null || last == null) {
      return null;
    }
    Long epoch = answer.number("epoch");
    return new Appended(
        first,
        last,
        epoch == null ? 0 : epoch,
        !Boolean.FALSE.equals(answer.bool("j")),
        satisfied,
        Boolean.TRUE.equals(answer.bool("committed")),
        replayed,
        copiesIn(answer),
        json);
  }

  Appended withReplayed(boolean other) {
    return new Appended(
        firstSequence, lastSequence, epoch, journal, satisfied, committed, other, copies, json);
  }

  /** Returns this result with the JSON that a node would have sent for it. */
  Appended withJson(String w) {
    String text =
        Json.write(
            out -> {
              if (firstSequence == lastSequence) {
                out.writeNumberProperty("sequence", firstSequence);
              } else {
                out.writeNumberProperty("firstSequence", firstSequence);
                out.writeNumberProperty("lastSequence", lastSequence);
              }
              out.writeNumberProperty("epoch", epoch);
              Append.writeW(out, w);
              out.writeBooleanProperty("j", journal);
              out.writeBooleanProperty("satisfied", satisfied);
              out.writeBooleanProperty("committed", committed);
              out.writeArrayPropertyStart("copies");
              for (Copy copy : copies) {
                out.writeStartObject();
                out.writeStringProperty("node", copy.node);
                out.writeBooleanProperty("stored", copy.stored);
                out.writeBooleanProperty("durable", copy.durable);
                out.writeEndObject();
              }
              out.writeEndArray();
            });
    return new Appended(
        firstSequence, lastSequence, epoch, journal, satisfied, committed, replayed, copies, text);
  }

  static List<Copy> copiesIn(Json answer) {
    return answer.objects("copies").stream().map(Appended::copy).toList();
  }

  private static Copy copy(Json copy) {
    String node = copy.text("node");
    return new Copy(
        node == null ? "?" : node,
        Boolean.TRUE.equals(copy.bool("stored")),
        Boolean.TRUE.equals(copy.bool("durable")),
        copy.fraction("ms"));
  }
}
