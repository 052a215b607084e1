/** A node's problem document. */
export interface Problem {
  status: number;
  type?: string;
  title?: string;
  detail?: string;
  /** With 410, the offset that leads past the loss. */
  resumeOffset?: string;
  /** With a feed's 410, the cursor from which its option `known` goes on. */
  resumeCursor?: string;
  /** With a feed's 410, the cursor behind appends that the cluster has lost. The feed never goes on from there by itself. */
  skipCursor?: string;
  /** With 412, the actual offset. */
  offset?: string;
  [member: string]: unknown;
}

/** A call has failed. Unless this is an {@link OutcomeUnknownError}, the call has stored nothing. */
export class ReplogError extends Error {
  override name = "ReplogError";
  /** In a producer's error, how many of its values are surely stored. These are the first ones. */
  declare readonly stored?: number;
  /** In a commit's refusal, the error of each failed write by its index. */
  declare readonly failed?: ReadonlyMap<number, ReplogError>;

  /**
   * @param problem is absent if no node has answered
   * @param stream is absent if the failure concerns no single stream
   */
  constructor(message: string, readonly problem?: Problem, readonly stream?: string, options?: { cause?: unknown }) {
    super(message, options);
  }

  get status(): number | undefined {
    return this.problem?.status;
  }
}

/** 404: the stream does not exist. */
export class NotFoundError extends ReplogError {
  override name = "NotFoundError";
}

/** 410: the data at the offset is gone. */
export class GoneError extends ReplogError {
  override name = "GoneError";
}

/** 412: the stream does not end at the expected offset. */
export class OffsetMismatchError extends ReplogError {
  override name = "OffsetMismatchError";
}

/** 409: the stream is closed. It has forgotten its keys, so an earlier call with the same key may have stored the value. */
export class StreamClosedError extends ReplogError {
  override name = "StreamClosedError";
}

/** `job.finish` has found the job done by another worker, skipped or deleted. The worker counts no failure. */
export class JobLostError extends ReplogError {
  override name = "JobLostError";
}

/**
 * The token's function or file has failed. The `cause` is its error.
 *
 * A follower reports this error. Other calls throw the function's own error. But if that error is a ReplogError other than a
 * LoggedOutError, they throw a TokenError in its place.
 */
export class TokenError extends ReplogError {
  override name = "TokenError";
}

/** A token function throws this when no token will come any more. It also ends followers and workers. */
export class LoggedOutError extends ReplogError {
  override name = "LoggedOutError";

  constructor(message = "the user has logged out") {
    super(message);
  }
}

/** No node has served the request in time. */
export class UnavailableError extends ReplogError {
  override name = "UnavailableError";
}

/** The cluster may or may not have the write. */
export class OutcomeUnknownError extends ReplogError {
  override name = "OutcomeUnknownError";
}

export function errorOf(problem: Problem, stream?: string, Kind = classOf(problem.status)): ReplogError {
  return new Kind(named(stream, `${problem.detail ?? problem.title} (HTTP ${problem.status})`), problem, stream);
}

function classOf(status: number): typeof ReplogError {
  const kinds: Record<number, typeof ReplogError> = { 404: NotFoundError, 410: GoneError, 412: OffsetMismatchError };
  return [421, 429, 502, 503, 504].includes(status) ? UnavailableError : (kinds[status] ?? ReplogError);
}

export function hasStatus(error: unknown, ...statuses: number[]): error is ReplogError {
  return error instanceof ReplogError && statuses.includes(error.status ?? 0);
}

/** Returns whether a node has answered with one of these statuses. A proxy's 404, for example, proves nothing. */
export function isRefusal(error: unknown, ...statuses: number[]): error is ReplogError & { problem: Problem } {
  return hasStatus(error, ...statuses) && isOfNode(error.problem);
}

export function isOfNode(problem: Problem | undefined): boolean {
  return typeof problem?.type === "string" && problem.type.startsWith("urn:replog:problem:");
}

export function named(stream: string | undefined, text: string): string {
  return stream ? `${stream}: ${text}` : text;
}

/** Describes whatever the user's code has thrown. */
export function textOf(thrown: unknown): string {
  try {
    return thrown instanceof ReplogError ? thrown.message : String(thrown);
  } catch {
    return "a value without a text";
  }
}
