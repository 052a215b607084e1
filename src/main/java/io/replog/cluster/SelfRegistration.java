package io.replog.cluster;

import io.micronaut.context.annotation.Requires;
import io.micronaut.http.HttpStatus;
import io.micronaut.http.client.exceptions.HttpClientException;
import io.micronaut.http.client.exceptions.HttpClientResponseException;
import io.micronaut.scheduling.annotation.Scheduled;
import io.micronaut.serde.annotation.Serdeable;
import io.micronaut.serde.annotation.SerdeableGenerated;
import jakarta.inject.Singleton;
import java.net.URI;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Registers a secondary at the configured master until it is in the cluster. Registration is
 * idempotent: after a failure, {@link RegistrationCall} retries at once, and the next scheduled run
 * tries again.
 */
@Singleton
@Requires(beans = SelfRegistration.Target.class)
public final class SelfRegistration {
  private static final Logger LOG = LoggerFactory.getLogger(SelfRegistration.class);

  /**
   * The master and the secondary to register.
   *
   * @param master base URL of the master
   * @param id returns this node's id; called only if registration is wanted
   * @param url URL at which others reach this node
   * @param wanted returns whether the node still needs to register
   */
  public record Target(URI master, Supplier<String> id, URI url, BooleanSupplier wanted) {}

  /** Body of {@code POST /secondaries}. */
  @Serdeable
  @SerdeableGenerated(skip = true) // javac warns of the generated sources
  record Registration(String id, String url) {}

  private final Target target;
  private final RegistrationCall call;
  private URI master;
  private String lastMessage = "";
  private volatile @Nullable String refusal;

  SelfRegistration(Target target, RegistrationCall call) {
    this.target = target;
    this.call = call;
    this.master = target.master();
  }

  /** Runs every second. Does nothing while the node is in the cluster. */
  @Scheduled(fixedDelay = "1s")
  void register() {
    if (!target.wanted().getAsBoolean()) {
      return;
    }
    try {
      HttpStatus status =
          call.post(master, new Registration(target.id().get(), target.url().toString()));
      refusal = null;
      logOnce(
          "registered at " + master + " as " + target.id().get() + " (" + status.getCode() + ")");
    } catch (HttpClientResponseException e) {
      handleRejection(e);
    } catch (HttpClientException e) {
      master = target.master();
      refusal = null;
      logOnce("no response from the master at " + master + "; retrying: " + e.getMessage());
    }
  }

  private void handleRejection(HttpClientResponseException e) {
    Map<?, ?> problem = e.getResponse().getBody(Map.class).orElse(Map.of());
    Object active = problem.get("active");
    String why = "not registered at " + master + ": " + problem.get("detail");
    if (active instanceof String url) {
      master = URI.create(url);
      refusal = null;
      logOnce(why);
      return;
    }
    master = target.master();
    boolean conflict = e.getStatus() == HttpStatus.CONFLICT;
    refusal = conflict ? why : null;
    if (conflict && !why.equals(lastMessage)) {
      lastMessage = why;
      LOG.warn("registration node={} url={} {}; retrying", target.id().get(), target.url(), why);
    } else {
      logOnce(why);
    }
  }

  /**
   * The reason for which the master rejects this node because of a conflict, null if there is none.
   */
  public @Nullable String refusal() {
    return refusal;
  }

  /** Logs a message unless it equals the last one. */
  private void logOnce(String message) {
    if (!message.equals(lastMessage)) {
      lastMessage = message;
      LOG.info("registration node={} {}", target.id().get(), message);
    }
  }
}
