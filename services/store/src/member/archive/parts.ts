// What the parts of a member's archive share.
import type { Archive, KeyRange, Retention } from "@keelson/archive";
import type { StoreState } from "@keelson/etcd";
import type { Clock, Compression, Scope } from "@keelson/ports";
import type { ValueRepairs } from "../../repair/value-repairs.ts";
import type { DiskSpace } from "../disk-alarm.ts";

/** Infinity stands for no limit. */
export interface ArchiveSettings extends Retention {
  readonly directory: string;
  readonly secrets: { readonly ranges: readonly KeyRange[]; readonly retentionMs: number };
  readonly heartbeats: { readonly ranges: readonly KeyRange[]; readonly retentionMs: number };
}

export interface ArchiveParts {
  readonly archive: Archive;
  readonly settings: ArchiveSettings;
  readonly state: StoreState;
  readonly clusterId: bigint;
  readonly clock: Clock;
  readonly scope: Scope;
  readonly compression: Compression;
  /** With it, a damaged value fails only the task that needs it. */
  readonly valueRepairs?: Pick<ValueRepairs, "claim"> | undefined;
  /** Lets other work run. Throws AppError once the member stops. */
  readonly pause: () => Promise<void>;
  /** Undefined if it is unknown. */
  readonly diskSpace: () => DiskSpace | undefined;
  /** Throws AppError `disk.full` unless this many more bytes leave the store room to accept writes. */
  readonly requireRoom: (bytes: number) => void;
}
