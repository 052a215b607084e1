package io.replog.http.stream;

import io.micronaut.http.HttpResponse;
import io.micronaut.http.MediaType;
import io.micronaut.http.MutableHttpResponse;
import io.replog.core.stream.Offset;
import io.replog.core.stream.Page;
import io.replog.core.stream.StreamRow;
import io.replog.http.problem.Json;
import io.replog.http.problem.Problem;
import io.replog.http.read.ListResponses;
import io.replog.http.request.Rfc3339;
import io.replog.http.stream.ReadResult.Data;
import io.replog.http.stream.ReadResult.Refused;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.IntFunction;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.io.JsonStringEncoder;

/**
 * Makes the responses of polls, claims and {@code show=appends}, in which a page is a JSON object.
 */
public final class JsonPages {
  private JsonPages() {}

  /** Returns one page with further members, which are strings or numbers. */
  public static MutableHttpResponse<?> one(ReadResult result, Map<String, ?> more, PageBody body) {
    add(result, more, body);
    return body.sendWith(head(), () -> false);
  }

  /** Returns an object with the array {@code pages}. */
  static MutableHttpResponse<?> all(List<ReadResult> results, PageBody body, boolean mayCompress) {
    return all(results, _ -> Map.of(), body, mayCompress);
  }

  /**
   * Like {@link #all(List, PageBody, boolean)}, with further members for the page at each index.
   */
  public static MutableHttpResponse<?> all(
      List<ReadResult> results,
      IntFunction<Map<String, ?>> more,
      PageBody body,
      boolean mayCompress) {
    body.add("{\"pages\":[");
    for (int i = 0; i < results.size(); i++) {
      body.add(i == 0 ? "" : ",");
      add(results.get(i), more.apply(i), body);
    }
    body.add("]}");
    return body.sendWith(head().header("Vary", "Accept-Encoding"), () -> mayCompress);
  }

  /** Makes an itemized page the whole body, with the offset of each append. */
  static void addAppends(StreamRow row, Page page, PageBody body) {
    boolean isJson = row.isJson();
    StringBuilder text = new StringBuilder(128).append("{\"contentType\":\"");
    JsonStringEncoder.getInstance().quoteAsString(row.settings().contentType(), text);
    text.append("\",\"appends\":[");
    String separator = "";
    for (Page.Item item : page.items()) {
      text.append(separator).append("{\"offset\":\"").append(item.end());
      if (item.timeMillis() != 0) {
        text.append("\",\"time\":\"").append(Rfc3339.format(item.timeMillis()));
      }
      body.add(text.append(isJson ? "\",\"messages\":[" : "\",\"base64\":\"").toString());
      ByteBuffer data = ByteBuffer.wrap(page.body(), item.from(), item.length());
      if (isJson) {
        body.add(data);
      } else {
        body.addBase64(data);
      }
      text.setLength(0);
      text.append(isJson ? "]}" : "\"}");
      separator = ",";
    }
    body.add(text.append("]}").toString());
  }

  private static MutableHttpResponse<?> head() {
    return ListResponses.uncached(HttpResponse.ok().contentType(MediaType.APPLICATION_JSON));
  }

  /** The data comes last, and stays in its page until the client takes it. */
  private static void add(ReadResult result, Map<String, ?> more, PageBody body) {
    byte[] object = Json.bytes(json -> describe(json, result, more));
    body.add(ByteBuffer.wrap(object, 0, object.length - 1));
    switch (result) {
      case Data data when data.row().isJson() -> {
        body.add(",\"messages\":");
        body.add(ByteBuffer.wrap(data.page().body()));
      }
      case Data data -> {
        body.add(",\"base64\":\"");
        body.addBase64(ByteBuffer.wrap(data.page().body()));
        body.add("\"");
      }
      case Refused _ -> {}
    }
    body.add("}");
  }

  private static void describe(JsonGenerator json, ReadResult result, Map<String, ?> more) {
    json.writeStartObject();
    json.writeStringProperty("name", result.name());
    json.writeStringProperty(
        "from",
        switch (result.from()) {
          case Start.At(Offset at) -> at.equals(Offset.BEGINNING) ? "-1" : at.toString();
          case Start.Last _, Start.Before _, Start.Since _ -> "now";
        });
    switch (result) {
      case Data data -> {
        json.writeNumberProperty("status", 200);
        json.writeStringProperty("next", data.page().next().toString());
        json.writeBooleanProperty("upToDate", data.isUpToDate());
        json.writeBooleanProperty("closed", data.isClosed());
        if (data.page().first().timeMillis() != 0) {
          json.writeStringProperty("time", Rfc3339.format(data.page().first().timeMillis()));
        }
        if (!data.row().isJson()) {
          json.writeStringProperty("contentType", data.row().settings().contentType());
        }
        if (data.skipped() > 0) {
          json.writeNumberProperty("skipped", data.skipped());
        }
      }
      case Refused(_, _, Problem problem) -> {
        json.writeNumberProperty("status", problem.kind().status().getCode());
        json.writeStringProperty("detail", problem.detail());
        if (problem.facts().get("resumeOffset") instanceof String resume) {
          json.writeStringProperty("resumeOffset", resume);
        }
      }
    }
    for (Map.Entry<String, ?> member : new TreeMap<>(more).entrySet()) {
      json.writeName(member.getKey());
      Problem.writeFact(json, member.getValue());
    }
    json.writeEndObject();
  }
}
