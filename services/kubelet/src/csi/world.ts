// The dependencies of the CSI code, and its error.
import type { Node, Sha256Hex } from "@keelson/api";
import { AppError, type Prng } from "@keelson/base";
import type { ApiClient, ApiOutcome, EventRecorder } from "@keelson/control";
import type { Clock, FileTree, Logger, Programs, RpcClient, Scope } from "@keelson/ports";

export type CsiWorld = {
  readonly client: ApiClient;
  readonly clock: Clock;
  readonly events: EventRecorder;
  readonly files: FileTree;
  readonly logger: Logger;
  readonly prng: Prng;
  readonly programs: Programs;
  readonly rpc: RpcClient;
  readonly scope: Scope;
  readonly sha256: Sha256Hex;
  /** `--root-dir`. */
  readonly root: string;
  readonly nodeName: string;
  /** The Node as this kubelet last saw it. */
  readonly node: () => Node | undefined;
};

export function csiError(message: string): AppError {
  return new AppError("kubelet.plugin", message, { retryable: true });
}

/** Throws AppError if the API server rejected the request. */
export function objectOf<T>(outcome: ApiOutcome<T>): T {
  if (!outcome.ok) throw csiError(outcome.status.message);
  return outcome.object;
}

/** Like `objectOf`, but undefined if the object does not exist. */
export function objectIfFound<T>(outcome: ApiOutcome<T>): T | undefined {
  return !outcome.ok && outcome.status.code === 404 ? undefined : objectOf(outcome);
}

/** For a kubelet that was created without the `sha256` port: its CSI volumes fail with an Event. */
export function withoutSha256(): never {
  throw csiError("this kubelet was created without SHA-256, which CSI volumes need");
}
