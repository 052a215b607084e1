package io.replog.client;

import java.util.Objects;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/**
 * The credentials of one {@link Transport}, which asks for new ones after a 401 or a failed
 * handshake. Thread-safe: threads that fail together may each ask the supplier.
 */
final class CurrentCredentials {
  private final Supplier<Credentials> supplier;
  private volatile Credentials current;

  /** Asks the supplier for the first time. */
  CurrentCredentials(Supplier<Credentials> supplier) {
    this(supplier, ask(supplier));
  }

  private CurrentCredentials(Supplier<Credentials> supplier, Credentials current) {
    this.supplier = supplier;
    this.current = current;
  }

  Credentials get() {
    return current;
  }

  /** Returns the credentials to try after these have failed. Throws what the supplier throws. */
  Credentials renew(Credentials failed) {
    if (current.equals(failed)) {
      current = ask(supplier);
    }
    return current;
  }

  /** Returns the credentials for another node. The restriction also applies to all later ones. */
  CurrentCredentials restricted(UnaryOperator<Credentials> restriction) {
    return new CurrentCredentials(
        () -> restriction.apply(ask(supplier)), restriction.apply(current));
  }

  private static Credentials ask(Supplier<Credentials> supplier) {
    return Objects.requireNonNull(supplier.get(), "the supplier of credentials has returned null");
  }
}
