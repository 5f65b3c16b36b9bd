// The consensus core: a pure state machine that turns messages, ticks and proposals into effects.
export type { ConfChange, ConfState, ConfStep } from "./conf-change.ts";
export { applyConfChange, confOf, emptyConf } from "./conf-change.ts";
export type { Effect, PersistEffect } from "./effects.ts";
export type { MemberId } from "./member-id.ts";
export type { Entry, HardState, LogPosition, SnapshotMark } from "./entry.ts";
export { entryBytes } from "./entry.ts";
export type { Message } from "./messages.ts";
export { hasQuorum } from "./quorum.ts";
export type { RaftOptions } from "./create-core.ts";
export type { RaftView } from "./view.ts";
export { Raft } from "./raft.ts";
