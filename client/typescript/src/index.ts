/// <reference lib="es2022" preserve="true" />
export { Client } from "./client.js";
export type { CallOptions, ClientOptions } from "./options.js";
export { GoneError, LoggedOutError, NotFoundError, OffsetMismatchError, OutcomeUnknownError, ReplogError, StreamClosedError, TokenError, UnavailableError } from "./errors.js";
export type { Problem } from "./errors.js";
export type { FollowOptions, Follower } from "./follow.js";
export { BEGINNING, NOW } from "./pages.js";
export type { Page } from "./pages.js";
export type { AppendOptions, CreatingOptions } from "./appends.js";
export type { Producer, ProducerOptions } from "./batches.js";
export type { ForkOptions, StreamSettings } from "./creation.js";
export type { CreateOptions, MessageOptions } from "./client.js";
export type { Append, HistoryPage, LastOptions, LimitOptions } from "./history.js";
export type { StreamDetails, StreamInfo } from "./info.js";
export type { KeepOptions, LifetimeOptions } from "./lifetimes.js";
export type { Change, WatchOptions, Watcher } from "./watch.js";
export type { Message } from "./reads.js";
export type { Job, WorkOptions } from "./work.js";
