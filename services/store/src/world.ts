// What the store service needs from its host. `main.ts` passes Node.js's adapters, and the simulator its own.
import type {
  Clock,
  Compression,
  Disk,
  Entropy,
  EventBus,
  HttpServer,
  Names,
  NetProbe,
  OrderedStorage,
  OwnedScope,
  RpcClient,
  RpcServer,
  Secrets,
  SelfSignedOrder,
  Telemetry,
} from "@keelson/ports";
import type { EventLogConfig } from "./config.ts";
import type { DiskSpace } from "./member/disk-alarm.ts";
import type { StoreNode } from "./member/store-node.ts";
import type { RecordPlace } from "./repair/membership-record.ts";

export type StoreWorld = {
  readonly clock: Clock;
  readonly entropy: Entropy;
  readonly secrets: Secrets;
  readonly disk: Disk;
  /** Required with --archive. */
  readonly compression?: Compression;
  readonly scope: OwnedScope;
  readonly telemetry: Telemetry;
  readonly rpcServer: RpcServer;
  readonly rpcClient: RpcClient;
  readonly netProbe: NetProbe;
  /** Resolves the names of the initial members. */
  readonly names?: Names;
  readonly httpServer: HttpServer;
  readonly readFile: (path: string) => string;
  /** Serial numbers of a revocation list; undefined when it cannot be read. */
  readonly readRevocationList?: (path: string) => readonly string[] | undefined;
  /** Rejects with AppError `dir.locked` when another process has the directory. */
  readonly lockDirectory: (path: string) => Promise<void>;
  /** Throws AppError `dir.unusable` or `disk.full`. */
  readonly requireRoom?: (directory: string, bytesMin: number) => void;
  /** The size and free space of the file system that holds a directory. */
  readonly diskSpace?: (directory: string) => DiskSpace;
  /** The newest modification time of the files below a directory. */
  readonly lastWrittenMs?: (directory: string) => number;
  readonly createSelfSigned: (
    order: SelfSignedOrder,
  ) => Promise<{ readonly certificate: string; readonly key: string }>;
  readonly openStorage: (directory: string) => Promise<OrderedStorage>;
  /** Connects to the event log's servers. */
  readonly openEventBus: (config: EventLogConfig) => EventBus | Promise<EventBus>;
  /** Without it, a member that finds damage ends instead of repairing itself. */
  readonly repair?: {
    /** Replaces a file durably before it returns. Throws AppError. */
    readonly writeNow: (file: { readonly path: string; readonly text: string }) => void;
    /** Ends the process at once, and starts it again. */
    readonly restart: () => void;
    readonly mountPointOf: (directory: string) => string;
    /** Where the member records its peers; undefined if the user has no state directory. */
    readonly recordPlace?: RecordPlace | undefined;
  };
  /** Ends the process: the disk failed, or there is damage that cannot be repaired. */
  readonly fatal: (error: unknown) => void;
  /** Ends the process: the cluster has removed this member. */
  readonly removed: () => void;
  /** Only the simulator sets it: sizes small enough for short runs, and access to the running member. */
  readonly simulation?: {
    readonly raft: { readonly snapshotCatchupEntries: number; readonly walSegmentBytes: number };
    readonly stepSize?: StoreNode["options"]["stepSize"];
    readonly observe: (node: StoreNode) => void;
  };
};
