/**
 * A Java client for the public HTTP API. The client commands of {@code replog} use it. {@code
 * docs/use/java.md} has a complete example.
 *
 * <p><b>Errors.</b> All methods throw a subclass of {@link io.replog.client.ClientException}. After
 * a write, {@link io.replog.client.ClientException#isOutcomeUnknown} tells whether the cluster may
 * have it.
 *
 * <ul>
 *   <li>{@link io.replog.client.ProblemException}: the node returned an error.
 *   <li>{@link io.replog.client.UnreachableException}: the client could not connect and sent no
 *       request.
 *   <li>{@link io.replog.client.LostAnswerException}: the client received no complete response, or
 *       a proxy reported that it got none.
 *   <li>{@link io.replog.client.BadAnswerException}: the server is not a replog node.
 * </ul>
 *
 * <p><b>Retries.</b> The client never risks appending a message twice. After a lost response or
 * status 504, it repeats only reads and writes that the node recognizes, such as an append to a
 * stream, or a message with a key. After 429 or 503 it repeats any request, and observes {@code
 * Retry-After}. A {@link io.replog.client.Failover} names other nodes and a time limit; without
 * one, {@link io.replog.client.Limits#attempts} applies. A read continues after the last received
 * entry.
 *
 * <ul>
 *   <li>Producers and streams always have a failover. A call without one repeats a 429 for 30 s,
 *       and fails at once after a 421 or without a connection. By default it makes four attempts
 *       after a lost response, a 504, a proxy's 408 or 5xx, or a 503 with {@code Retry-After}.
 *   <li>Some calls are not safe to repeat, so they fail once an attempt has perhaps succeeded.
 *       These are a message without a key, a stream's {@code delete}, and {@code removeSecondary}.
 *   <li>If an attempt of a write may have succeeded and a later one is refused, the call throws a
 *       {@link io.replog.client.LostAnswerException}.
 *   <li>A call fails at once if it cannot wait as long as {@code Retry-After} asks.
 * </ul>
 *
 * <p><b>Timeouts.</b> {@link io.replog.client.Limits} defines them. An append without a timeout
 * waits for its copies without limit. Interrupting the thread ends every wait, and {@link
 * io.replog.client.ReplogClient#close} ends all running calls.
 *
 * <p>To give a call a deadline, run it in an executor, and cancel its future. The call then throws,
 * and closes its connection. No wait pins a virtual thread.
 *
 * <p><b>Text.</b> A message, key or name with half a surrogate pair gets an {@link
 * IllegalArgumentException}, because UTF-8 cannot encode it.
 */
@NullMarked
package io.replog.client;

import org.jspecify.annotations.NullMarked;
