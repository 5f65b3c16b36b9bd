// What the repairs before a member's start have in common: their dependencies, their calls to peers, and how they wait.
import { nextBackoffMs } from "@keelson/base";
import type { RpcChannel, Scope } from "@keelson/ports";
import { dialTargetOf } from "@keelson/replication";
import type { StoreConfig } from "../config.ts";
import type { PeerNetwork } from "../peer-network.ts";
import type { StoreWorld } from "../world.ts";
import type { DamageNote, RepairKind } from "./damage-note.ts";
import { attemptPauseMaxMs, attemptPauseMinMs, waitingFirstMs, waitingNextMs } from "./limits.ts";
import type { SetAside } from "./set-aside.ts";

export type RepairParts = {
  readonly world: StoreWorld;
  readonly config: StoreConfig;
  readonly network: PeerNetwork;
  readonly setAside: SetAside;
  /** Stops with the service. */
  readonly scope: Scope;
  readonly note: DamageNote;
  /** Makes the note lasting, with these changes. Call it before the first file is moved. */
  readonly keepNote: (changes?: Partial<DamageNote>) => Promise<void>;
  /** Adds the repair to the history. Call it when files are replaced, so that waiting for peers does not count. */
  readonly record: (kind: RepairKind) => Promise<void>;
};

/** Calls `use` with a connection to a peer URL, and closes that afterwards or when the scope stops. */
export async function atPeer<T>(
  { network, scope }: Pick<RepairParts, "network" | "scope">,
  url: string,
  use: (channel: RpcChannel) => Promise<T>,
): Promise<T> {
  const { address, secure } = dialTargetOf(url);
  const channel = network.access.client.connect(address, secure ? (network.access.tls ?? {}) : undefined);
  const forget = scope.onStop(() => channel.close());
  try {
    return await use(channel);
  } finally {
    forget();
    channel.close();
  }
}

const waitingAdvice =
  "start the other members. If most of them are lost or damaged for good, stop all, and start a sound one with --force-new-cluster, or restore a backup";

/** Repeats an attempt, which resolves with what it waits for, or with undefined when it is done. False if the scope stops first. */
export async function untilDone(
  { world, scope, note }: RepairParts,
  attempt: (forMs: number) => Promise<string | undefined>,
): Promise<boolean> {
  const { clock, telemetry } = world;
  const sinceMs = clock.monoMs();
  let logAfterMs = waitingFirstMs;
  for (let pauseMs = 0; !scope.stopped; await scope.sleep(pauseMs)) {
    const waitsFor = await attempt(clock.monoMs() - sinceMs);
    if (waitsFor === undefined) return true;
    if (clock.monoMs() - sinceMs >= logAfterMs) {
      logAfterMs += waitingNextMs;
      telemetry.logger.log("error", "cannot repair this member yet", {
        cause: note.cause,
        waitsFor,
        do: waitingAdvice,
      });
    }
    pauseMs = nextBackoffMs(pauseMs, attemptPauseMinMs, attemptPauseMaxMs);
  }
  return false;
}
