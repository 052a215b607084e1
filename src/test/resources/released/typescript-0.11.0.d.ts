// The public API of the TypeScript package in version 0.11.0, as tsc has declared it. Never change it.
// signToken comes from "replog/sign", and Follower and Producer are only types.
export interface AppendOptions extends CallOptions {
    at?: string;
    key?: string;
    create?: boolean;
    contentType?: string;
}
export interface CreatingOptions extends Omit<AppendOptions, "create"> {
    create?: boolean | StreamSettings;
}
export interface StreamSettings {
    contentType?: string;
    ttlMs?: number;
    maxAppends?: number;
    maxBytes?: number;
    maxAgeMs?: number;
}
export interface CreateOptions extends CallOptions, StreamSettings {
}
export interface ProducerOptions extends Pick<CreatingOptions, "create" | "contentType"> {
    signal?: AbortSignal;
}
export interface Producer<T = unknown> {
    send(value: T): Promise<void>;
    flush({ signal }?: CallOptions): Promise<void>;
    close(options?: CallOptions): Promise<void>;
}
export interface StreamInfo {
    name: string;
    contentType: string;
    offset: string;
    appends: number;
    closed: boolean;
}
export interface MessageOptions extends CallOptions {
    w?: number | "majority" | "all" | "certified";
    timeoutMs?: number;
    key?: string;
}
export declare class Client {
    constructor(options?: ClientOptions);
    get url(): string;
    create(name: string, options?: CreateOptions): Promise<void>;
    append(name: string, value: unknown, options?: CreatingOptions): Promise<string>;
    appendAll(name: string, values: Iterable<unknown>, options?: Omit<CreatingOptions, "contentType">): Promise<string>;
    producer<T = unknown>(name: string, options?: ProducerOptions): Producer<T>;
    read<T = unknown>(name: string, options: CallOptions): Promise<Page<T>>;
    read<T = unknown>(name: string, offset?: string, options?: CallOptions): Promise<Page<T>>;
    listStreams(prefix?: string, { signal }?: CallOptions): AsyncGenerator<StreamInfo, void>;
    cut(name: string, offset: string, { signal }?: CallOptions): Promise<void>;
    closeStream(name: string, { signal }?: CallOptions): Promise<string>;
    delete(name: string, { signal }?: CallOptions): Promise<void>;
    follow<T = unknown>(streams: string | Iterable<string> | ReadonlyMap<string, string> | Record<string, string>, options?: FollowOptions): Follower<T>;
    work<T = unknown>(reader: string, prefix: string, handler: (job: Job<T>) => unknown, options?: WorkOptions): Promise<void>;
    drain(graceMs?: number): void;
    appendMessage(text: string, { w, timeoutMs, key, signal }?: MessageOptions): Promise<number>;
    readMessages(start?: number, { concern, signal }?: CallOptions & {
        concern?: "local" | "majority" | "linearizable";
    }): AsyncGenerator<Message, void>;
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
export interface ClientOptions {
    urls?: string | readonly string[];
    url?: string | readonly string[];
    token?: string | (() => string | Promise<string>);
    patienceMs?: number;
    fetch?: (url: string, init: RequestInit) => Promise<Response>;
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
export interface Message {
    sequence: number;
    text: string;
}
export declare function signToken(secret: string | Uint8Array, read: string | Iterable<string>, { ttlMs }?: {
    ttlMs?: number;
}): Promise<string>;
export interface Job<T = unknown> extends Page<T> {
    attempt: number;
    signal: AbortSignal;
}
export interface WorkOptions {
    leaseMs?: number;
    limit?: number;
    timeLimitMs?: number;
    signal?: AbortSignal;
}
