// A workload is one kind of traffic with its invariants. The names of its objects begin with its own name.
import { type JsonObject } from "@keelson/api";
import type { Transition } from "../contract.ts";
import type { Writer } from "../writer.ts";

/** A workload's part of the log, during a replay. */
export type LogState = {
  /** The objects that exist at the revision that the replay has reached. */
  readonly objects: (resource: string) => readonly JsonObject[];
  /** Everything that a request changed, at any revision. */
  readonly changesOf: (request: string) => readonly Transition[];
};

export type Workload = {
  /** Called for each writer in turn, before any of them takes a step. */
  readonly prepare?: (writer: Writer) => Promise<void>;
  /** Makes one write or a few. Several writers take steps at the same time. */
  readonly step: (writer: Writer) => Promise<unknown>;
  /** Whether the cluster may make this change by itself. `state` is that before the change. */
  readonly needsNoRequest?: (change: Transition, state: LogState) => boolean;
  /** Describes the invariant that the change breaks, if any. `state` is that after the change. */
  readonly violationBy?: (change: Transition, state: LogState) => string | undefined;
  /** Describes the violations that the responses alone prove. */
  readonly violationsSeen?: () => readonly string[];
};
