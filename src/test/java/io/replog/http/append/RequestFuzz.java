package io.replog.http.append;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.micronaut.http.HttpRequest;
import io.replog.http.admin.FaultsBody;
import io.replog.http.admin.ManualEntryBody;
import io.replog.http.admin.SecondaryBody;
import io.replog.http.problem.Problem;
import io.replog.http.problem.ProblemException;
import io.replog.http.read.ReadParameters;
import io.replog.http.request.QueryParameters;
import io.replog.node.api.Faults;
import java.util.Arrays;
import java.util.List;

/**
 * Fuzz target for bodies and query strings. The code must either accept them, or reject them with
 * an explanation. The first byte selects the kind of input.
 */
public final class RequestFuzz {
  private static final int KINDS = 7;

  private RequestFuzz() {}

  /** Entry point for the fuzzer. */
  public static void fuzzerTestOneInput(byte[] input) {
    if (input.length == 0) {
      return;
    }
    byte[] rest = Arrays.copyOfRange(input, 1, input.length);
    try {
      read(Math.floorMod(input[0], KINDS), rest);
    } catch (ProblemException refused) {
      Problem.Kind kind = refused.problem().kind();
      boolean fits = kind == Problem.Kind.INVALID_REQUEST || kind == Problem.Kind.TOO_LARGE;
      if (!fits || refused.problem().detail().isBlank()) {
        throw new AssertionError(kind + ": " + refused.problem().detail(), refused);
      }
      refused.problem().response();
    }
  }

  /** Returns an empty list: the stored inputs are written by hand. */
  public static List<byte[]> seeds() {
    return List.of();
  }

  private static void read(int kind, byte[] bytes) {
    switch (kind) {
      case 0 -> append(bytes);
      case 1 -> FaultsBody.json(FaultsBody.read(bytes, Faults.NONE));
      case 2 -> SecondaryBody.read(bytes);
      case 3 -> ManualEntryBody.read(bytes);
      case 4 -> QueryParameters.parse("from", new String(bytes, UTF_8), 1, Long.MAX_VALUE);
      case 5 -> ReadParameters.ofList(HttpRequest.GET("/messages?" + encoded(bytes)), true, true);
      default ->
          QueryParameters.of(HttpRequest.GET("/frames?" + encoded(bytes)), List.of("from", "upTo"));
    }
  }

  static AppendBody append(byte[] body) {
    return AppendBodyReader.read(
        body,
        AppendFormat.OBJECT,
        QueryParameters.of(HttpRequest.POST("/messages", ""), List.of()));
  }

  /** Escapes all bytes that a URL cannot contain. Existing escapes stay as they are. */
  private static String encoded(byte[] bytes) {
    StringBuilder text = new StringBuilder();
    for (byte b : bytes) {
      boolean letter = b > 0 && Character.isLetterOrDigit(b);
      boolean plain = letter || "=&+-._~".indexOf(b) >= 0;
      text.append(plain ? String.valueOf((char) b) : "%%%02X".formatted(b & 0xff));
    }
    return text.toString();
  }
}
