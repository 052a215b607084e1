package io.replog.http.forward;

import io.micronaut.http.HttpHeaders;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.MediaType;
import io.netty.handler.codec.http.DefaultHttpHeaders;
import io.netty.handler.codec.http.HttpMethod;
import io.replog.http.problem.Json;
import io.replog.http.request.StrictJsonReader;
import io.replog.json.JsonFactories;
import io.replog.json.JsonValues;
import io.replog.node.read.Doubt;
import io.replog.node.read.MasterCalls.Index;
import io.replog.node.read.MasterCalls.Reply;
import io.replog.node.read.MasterCalls.Request;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;

/** The bodies of {@code POST /read-index}. */
public final class ReadIndexJson {
  public static final String PATH = "/read-index";

  private static final String COMMITTED = "committed";
  private static final String RENEW = "renew";
  private static final String HASH = "hash";

  private ReadIndexJson() {}

  /** Returns a node's request in the form in which a standby forwards it. */
  public static ForwardedRequest forwarded(Request request) {
    var headers =
        new DefaultHttpHeaders().set(HttpHeaders.CONTENT_TYPE, MediaType.APPLICATION_JSON);
    return new ForwardedRequest(HttpMethod.POST, PATH, headers, write(request), null, false);
  }

  static byte[] write(Request request) {
    return Json.bytes(
        json -> {
          json.writeStartObject();
          json.writeNumberProperty(COMMITTED, request.committed());
          json.writeArrayPropertyStart(RENEW);
          for (String name : request.renew()) {
            json.writeString(name);
          }
          json.writeEndArray();
          json.writeEndObject();
        });
  }

  public static byte[] write(Index index) {
    return Json.bytes(
        json -> {
          json.writeStartObject();
          json.writeNumberProperty(COMMITTED, index.sequence());
          if (index.hash() != null) {
            json.writeStringProperty(HASH, index.hash());
          }
          json.writeEndObject();
        });
  }

  /**
   * Reads a request.
   *
   * @throws ProblemException 400
   */
  public static Request request(byte[] body) {
    long[] committed = {0};
    List<String> renew = new ArrayList<>();
    StrictJsonReader.read(
        body,
        List.of(COMMITTED, RENEW),
        (member, value) -> {
          if (member.equals(COMMITTED)) {
            committed[0] = value.wholeNumber(0, Long.MAX_VALUE);
            return;
          }
          boolean isArray = value.token() == JsonToken.START_ARRAY;
          while (isArray
              && value.next() == JsonToken.VALUE_STRING
              && renew.size() < Request.MAX_NAMES) {
            renew.add(value.text());
          }
          if (value.token() != JsonToken.END_ARRAY) {
            throw value.invalidValue("must be an array of at most " + Request.MAX_NAMES + " names");
          }
        });
    return new Request(committed[0], renew);
  }

  static Reply reply(HttpResponse<?> response) {
    Map<?, ?> members = members(response);
    return members.get(COMMITTED) instanceof Number committed
        ? new Index(committed.longValue(), members.get(HASH) instanceof String hash ? hash : null)
        : new Doubt.CallFailed(response.code());
  }

  /** Returns no members unless the response has the status 200 and a JSON object. */
  static Map<?, ?> members(HttpResponse<?> response) {
    if (response.code() != 200 || !(response.body() instanceof byte[] body)) {
      return Map.of();
    }
    try (JsonParser parser = JsonFactories.REMOTE.createParser(ObjectReadContext.empty(), body)) {
      return parser.nextToken() == JsonToken.START_OBJECT
          ? JsonValues.readObject(parser)
          : Map.of();
    } catch (JacksonException notJson) {
      return Map.of();
    }
  }
}
