package io.replog.evidence;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.replog.core.Hash;
import io.replog.json.JsonFactories;
import io.replog.json.JsonValues;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.json.JsonFactory;

/**
 * Parses a JSON object from an untrusted source. The parser ignores unknown members. It rejects
 * duplicate members, because another program might read the other value.
 */
final class UntrustedJson {
  /** Enough for a message of 1 MiB in which every byte is escaped, and the other members. */
  private static final int MAX_CHARS = 8 << 20;

  private static final int MAX_DEPTH = 8;
  private static final JsonFactory FACTORY = JsonFactories.forEvidence(MAX_DEPTH, MAX_CHARS);

  private final Map<?, ?> members;
  private final String at;

  private UntrustedJson(Map<?, ?> members, String at) {
    this.members = members;
    this.at = at;
  }

  static UntrustedJson read(String text) throws BadEvidenceException {
    if (text.length() > MAX_CHARS) {
      throw new BadEvidenceException("longer than " + MAX_CHARS + " characters");
    }
    try (JsonParser parser = FACTORY.createParser(ObjectReadContext.empty(), text)) {
      if (parser.nextToken() != JsonToken.START_OBJECT) {
        throw new BadEvidenceException("not a JSON object");
      }
      Map<?, ?> members = JsonValues.readObject(parser);
      if (parser.nextToken() != null) {
        throw new BadEvidenceException("more than one JSON object");
      }
      return new UntrustedJson(members, "");
    } catch (JacksonException e) {
      String line = String.valueOf(e.getMessage()).lines().findFirst().orElse("");
      throw new BadEvidenceException("not JSON: " + line, e);
    }
  }

  /**
   * Checks that the object has no other members. No signature covers them, but a reader could
   * believe so.
   */
  void allowOnly(Set<String> names) throws BadEvidenceException {
    for (Object name : members.keySet()) {
      if (!names.contains(name)) {
        throw new BadEvidenceException("unknown member " + at + name);
      }
    }
  }

  boolean has(String name) {
    return members.containsKey(name);
  }

  String text(String name) throws BadEvidenceException {
    // an unpaired surrogate would be hashed as a question mark
    if (members.get(name) instanceof String text && UTF_8.newEncoder().canEncode(text)) {
      return text;
    }
    throw wrong(name, "a text");
  }

  @Nullable String textOrNull(String name) throws BadEvidenceException {
    return has(name) ? text(name) : null;
  }

  /** Returns an integer of at least {@code least}. */
  long number(String name, long least) throws BadEvidenceException {
    if (members.get(name) instanceof Number number
        && (number instanceof Integer || number instanceof Long)
        && number.longValue() >= least) {
      return number.longValue();
    }
    throw wrong(name, "a whole number from " + least);
  }

  Hash hash(String name) throws BadEvidenceException {
    return parsed(name, Hash::parse, "64 hexadecimal digits");
  }

  UUID uuid(String name) throws BadEvidenceException {
    return parsed(name, UUID::fromString, "a UUID");
  }

  Signature signature(String name) throws BadEvidenceException {
    return parsed(name, Signature::parse, "the Base64 of the 64 bytes of a signature");
  }

  String node(String name) throws BadEvidenceException {
    String node = text(name);
    if (NodeName.isValid(node)) {
      return node;
    }
    throw wrong(name, NodeName.ALLOWED);
  }

  UntrustedJson object(String name) throws BadEvidenceException {
    if (members.get(name) instanceof Map<?, ?> object) {
      return new UntrustedJson(object, at + name + ".");
    }
    throw wrong(name, "an object");
  }

  /** Returns the objects of an array with at most {@code most} items. */
  List<UntrustedJson> objects(String name, int most) throws BadEvidenceException {
    String allowed = "an array of at most " + most + " objects";
    if (!(members.get(name) instanceof List<?> items) || items.size() > most) {
      throw wrong(name, allowed);
    }
    List<UntrustedJson> objects = new ArrayList<>();
    for (Object item : items) {
      if (!(item instanceof Map<?, ?> object)) {
        throw wrong(name, allowed);
      }
      String place = "%s%s[%d].".formatted(at, name, objects.size());
      objects.add(new UntrustedJson(object, place));
    }
    return objects;
  }

  private <T> T parsed(String name, Function<String, T> parser, String allowed)
      throws BadEvidenceException {
    String text = text(name);
    try {
      return parser.apply(text);
    } catch (IllegalArgumentException e) {
      throw wrong(name, allowed);
    }
  }

  private BadEvidenceException wrong(String name, String allowed) {
    return new BadEvidenceException("member %s%s must be %s".formatted(at, name, allowed));
  }
}
