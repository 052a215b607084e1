// The public API of the TypeScript package in version 0.13.0, as tsc has declared it. Never change it.
// signToken comes from "replog/sign", and Follower, Pools, Producer and Watcher are only types.
// StreamInfo and StreamDetails include the members of their base, which the package does not export.
export interface AppendOptions extends CallOptions {
    at?: string;
    key?: string;
    create?: boolean;
    contentType?: string;
}
export interface CreatingOptions extends Omit<AppendOptions, "create"> {
    create?: boolean | StreamSettings;
}
export interface ProducerOptions extends Pick<CreatingOptions, "create" | "contentType"> {
    intervalMs?: number;
    signal?: AbortSignal;
}
export interface Producer<T = unknown> {
    send(value: T): Promise<void>;
    flush(options?: CallOptions): Promise<void>;
    close(options?: CallOptions): Promise<void>;
}
export interface CreateOptions extends CallOptions, StreamSettings {
}
export interface MessageOptions extends CallOptions {
    w?: number | "majority" | "all" | "certified";
    timeoutMs?: number;
    key?: string;
}
export declare class Client {
    readonly pools: Pools;
    constructor(options?: ClientOptions);
    get url(): string;
    create(name: string, options?: CreateOptions): Promise<void>;
    fork(source: string, name: string, options?: ForkOptions): Promise<string>;
    append(name: string, value: unknown, options?: CreatingOptions): Promise<string>;
    appendAll(name: string, values: Iterable<unknown>, options?: Omit<CreatingOptions, "contentType">): Promise<string>;
    commit(writes: Iterable<Write>, options?: CallOptions): Promise<(string | undefined)[]>;
    producer<T = unknown>(name: string, options?: ProducerOptions): Producer<T>;
    read<T = unknown>(name: string, options: LastOptions | LimitOptions): Promise<HistoryPage<T>>;
    read<T = unknown>(name: string, offset: string | undefined, options: LimitOptions): Promise<HistoryPage<T>>;
    read<T = unknown>(name: string, options: CallOptions): Promise<Page<T>>;
    read<T = unknown>(name: string, offset?: string, options?: CallOptions): Promise<Page<T>>;
    info(name: string, options?: CallOptions): Promise<StreamDetails>;
    listStreams(prefix?: string, options?: CallOptions): AsyncGenerator<StreamInfo, void>;
    watch(prefix?: string, options?: WatchOptions): Watcher;
    setLifetime(name: string, options: LifetimeOptions): Promise<void>;
    keep(name: string, options?: KeepOptions): Promise<void>;
    cut(name: string, offset: string, options?: CallOptions): Promise<void>;
    closeStream(name: string, options?: CallOptions): Promise<string>;
    delete(name: string, options?: CallOptions): Promise<void>;
    follow<T = unknown>(streams: string | Iterable<string> | ReadonlyMap<string, string> | Record<string, string>, options?: FollowOptions): Follower<T>;
    work<T = unknown>(reader: string, prefix: string, handler: (job: ClaimedJob<T>) => unknown, options?: WorkOptions): Promise<void>;
    drain(graceMs?: number): void;
    appendMessage(text: string, options?: MessageOptions): Promise<number>;
    readMessages(start?: number, options?: CallOptions & {
        concern?: "local" | "majority" | "linearizable";
    }): AsyncGenerator<Message, void>;
}
export interface StreamWrite {
    stream: string;
    append?: readonly unknown[] | ArrayBufferView | ArrayBuffer | string;
    at?: string;
    create?: boolean | StreamSettings;
    close?: boolean;
    key?: string;
    contentType?: string;
}
export interface PositionWrite {
    stream: string;
    reader: string;
    from: string;
    position: string;
}
export type Write = StreamWrite | PositionWrite;
export interface StreamSettings {
    contentType?: string;
    ttlMs?: number;
    maxAppends?: number;
    maxBytes?: number;
    maxAgeMs?: number;
}
export interface ForkOptions extends CallOptions {
    at?: string;
    ttlMs?: number;
}
export interface Problem {
    status: number;
    type?: string;
    title?: string;
    detail?: string;
    resumeOffset?: string;
    offset?: string;
    [member: string]: unknown;
}
export declare class ReplogError extends Error {
    readonly problem?: Problem | undefined;
    readonly stream?: string | undefined;
    name: string;
    readonly stored?: number;
    readonly failed?: ReadonlyMap<number, ReplogError>;
    constructor(message: string, problem?: Problem | undefined, stream?: string | undefined, options?: {
        cause?: unknown;
    });
    get status(): number | undefined;
}
export declare class NotFoundError extends ReplogError {
    name: string;
}
export declare class GoneError extends ReplogError {
    name: string;
}
export declare class OffsetMismatchError extends ReplogError {
    name: string;
}
export declare class StreamClosedError extends ReplogError {
    name: string;
}
export declare class JobLostError extends ReplogError {
    name: string;
}
export declare class TokenError extends ReplogError {
    name: string;
}
export declare class LoggedOutError extends ReplogError {
    name: string;
    constructor(message?: string);
}
export declare class UnavailableError extends ReplogError {
    name: string;
}
export declare class OutcomeUnknownError extends ReplogError {
    name: string;
}
export interface FollowOptions {
    onError?: (error: ReplogError) => void | Promise<void>;
    signal?: AbortSignal;
}
export interface Follower<T = unknown> extends AsyncIterable<Page<T>> {
    get offsets(): Record<string, string>;
    add(name: string, offset?: string): void;
    remove(name: string): void;
    [Symbol.asyncIterator](): AsyncGenerator<Page<T>, void>;
}
export interface LastOptions extends CallOptions {
    last: number;
    before?: string;
}
export interface LimitOptions extends CallOptions {
    limit: number;
}
export interface Append<T = unknown> {
    offset: string;
    values: T[];
    data: Uint8Array;
}
export interface HistoryPage<T = unknown> extends Page<T> {
    start: string;
    appends: Append<T>[];
}
export interface StreamInfo {
    name: string;
    contentType: string;
    offset: string;
    closed: boolean;
    ttlMs?: number;
    expiresAt?: string;
    appends: number;
}
export interface StreamDetails {
    name: string;
    contentType: string;
    offset: string;
    closed: boolean;
    ttlMs?: number;
    expiresAt?: string;
    maxAppends?: number;
    maxBytes?: number;
    maxAgeMs?: number;
}
export interface Job<T = unknown> extends Page<T> {
    attempt: number;
    signal: AbortSignal;
}
export interface ClaimedJob<T = unknown> extends Job<T> {
    readonly defer: (options: DeferOptions) => void;
    readonly park: (reason: string) => void;
    readonly finish: (writes: Iterable<Write>, options?: CallOptions) => Promise<(string | undefined)[]>;
}
export interface DeferOptions {
    delayMs?: number;
    until?: Date;
    wakeOnAppend?: boolean;
}
export interface KeepOptions extends CallOptions {
    at?: string;
}
export interface LifetimeOptions extends KeepOptions {
    ttlMs?: number;
    expiresAt?: Date | string;
}
export interface ClientOptions {
    urls?: string | readonly string[];
    url?: string | readonly string[];
    token?: string | (() => string | Promise<string>);
    patienceMs?: number;
    fetch?: (url: string, init: RequestInit) => Promise<Response>;
    shareRequests?: boolean;
    onWarning?: (text: string, cause?: unknown) => void;
}
export interface CallOptions {
    signal?: AbortSignal;
}
export declare const BEGINNING = "-1";
export declare const NOW = "now";
export interface Page<T = unknown> {
    stream: string;
    values: T[];
    data: Uint8Array;
    offset: string;
    closed: boolean;
    skipped: number;
}
export interface Pool {
    reader: string;
    prefix: string;
    streams: number;
    appends: number;
    running: number;
    failing: number;
    deferred: number;
    parked: number;
    dropped: number;
    idleWorkers: number;
    oldestWaitMs: number;
    behind: PoolStream[];
}
export interface PoolStream {
    name: string;
    from: string;
    lag: number;
    state: "waiting" | "running" | "failing" | "deferred" | "parked" | "gone";
    attempt: number;
    error?: string;
    failedAlone?: boolean;
    sinceMs: number;
    retryInMs?: number;
}
export interface ShowOptions extends CallOptions {
    state?: "failing" | "deferred" | "parked";
}
export interface SkipOptions extends CallOptions {
    force?: boolean;
}
export interface Skipped<T = unknown> {
    offset: string;
    page?: Page<T>;
}
export interface Pools {
    list(options?: CallOptions): Promise<Pool[]>;
    show(reader: string, prefix: string, options?: ShowOptions): Promise<Pool>;
    retry(reader: string, prefix: string, options?: CallOptions): Promise<number>;
    retryStream(reader: string, stream: string, from: string, options?: CallOptions): Promise<void>;
    skip<T = unknown>(reader: string, stream: string, from: string, options?: SkipOptions): Promise<Skipped<T>>;
    forget(reader: string, prefix: string, options?: CallOptions): Promise<void>;
}
export interface Message {
    sequence: number;
    text: string;
}
export declare function signToken(secret: string | Uint8Array, read: string | Iterable<string>, options?: {
    ttlMs?: number;
    list?: string | Iterable<string>;
}): Promise<string>;
export interface WatchOptions {
    onError?: (error: ReplogError) => void | Promise<void>;
    signal?: AbortSignal;
}
export type Change = {
    kind: "stream";
    name: string;
    stream: StreamInfo;
} | {
    kind: "deleted";
    name: string;
    stream?: undefined;
} | {
    kind: "synced";
    name: string;
    stream?: undefined;
};
export interface Watcher extends AsyncIterable<Change> {
    [Symbol.asyncIterator](): AsyncGenerator<Change, void>;
}
export interface WorkOptions {
    concurrency?: number;
    leaseMs?: number;
    limit?: number;
    maxAttempts?: number;
    pauseMs?: (attempt: number) => number;
    timeLimitMs?: number;
    signal?: AbortSignal;
}
