// `keelson restore`: a new generation of the cluster begins on this machine, from a backup or from the machine's own
// data. Until the last of its steps no other machine can reach it or hear of it, so a failure is rolled back.
// `keelson takeover` is the same plan with the data of a standby.
import { isSuperseded, type MachineFacts, type Member } from "../facts.ts";
import { type Generation, generationOf, nextGenerationNumber } from "../generation.ts";
import { type Plan, reject, type Rejection, rollBack, save, type Step } from "../plan.ts";
import type { RunningStore } from "../ports.ts";
import {
  type ClusterSettings,
  clusterIdOf,
  type MachineSettings,
  type Operation,
  withoutOperation,
} from "../settings.ts";
import { unfinished } from "./rejections.ts";
import { obstacleAmongSurvivors } from "./survivors.ts";

export type RestoreSource = {
  /** Applies `--extra-args` and `--remove-extra-args`. It throws an AppError for a flag that cannot be removed. */
  readonly change?: ((settings: MachineSettings) => MachineSettings) | undefined;
} & (
  | { readonly kind: "own-data"; readonly isTakeover?: boolean; readonly ignoresClock?: boolean }
  | {
      readonly kind: "backup";
      /** What a backup with the cluster's keys says of its cluster. */
      readonly origin: { readonly cluster: ClusterSettings; readonly controlPlanes: readonly string[] } | undefined;
      /** What the flags say of this machine; it counts where the machine is in no cluster. */
      readonly machine: Omit<MachineSettings, "cluster" | "apiServers"> | undefined;
    }
);

export type RestoreFacts = {
  readonly machine: MachineFacts;
  readonly source: RestoreSource;
  /** Of this machine's store. Empty or absent if no member answers. */
  readonly members?: readonly Member[];
  /** Addresses of other control planes of this machine's cluster, or of the backup's, whose store is running. */
  readonly runningControlPlanes: readonly string[];
  /** As in `Survey`. */
  readonly stores?: readonly RunningStore[];
  /** What the machines within reach have heard of. */
  readonly generations: readonly Generation[];
  readonly nowMs: number;
  readonly newToken: string;
  readonly peerUrlOf: (address: string) => string;
};

/** Old addresses are probed at every start, so only the latest are kept. */
const formerControlPlanesMax = 32;

export function planRestore(facts: RestoreFacts): Plan | Rejection {
  const { machine, source, newToken } = facts;
  const interrupted = machine.settings?.operation?.kind === "restore" ? machine.settings.operation : undefined;
  const previous = interrupted === undefined ? machine.settings : interrupted.previous;
  const takesOver = source.kind === "own-data" && source.isTakeover === true;
  const rest = takesOver ? restOfTakeover(facts) : undefined;
  if (rest !== undefined) return rest;
  const base = baseOf(previous, facts);
  if ("reason" in base) return base;
  const recovery = takesOver ? "takeover" : source.kind;
  const obstacle = obstacleAmongSurvivors({ ...facts, recovery, address: base.address });
  if (obstacle !== undefined) return obstacle;
  const settings = nextGeneration(source.change?.(base) ?? base, facts);
  const checkpoint = `before-${newToken}`;
  const operation: Operation = {
    kind: "restore",
    run: "nothing",
    checkpoint,
    ...(previous && { previous }),
    ...(takesOver && { takesOver }),
    ...(source.kind === "own-data" && source.ignoresClock === true && { ignoresClock: true }),
  };
  const stage: Step = { kind: "stage-store", from: source.kind, settings };
  return {
    prepare: [
      ...(interrupted === undefined ? [] : rollBack(settings, interrupted)),
      // A backup is unpacked while the old store still runs. The machine's own data can only be copied at rest.
      ...(source.kind === "backup" ? [stage] : []),
      { kind: "checkpoint", name: checkpoint },
    ],
    steps: [
      save(settings, operation),
      { kind: "stop" },
      ...(source.kind === "own-data" ? [stage] : []),
      { kind: "write-credentials", settings },
      { kind: "activate-staged-store", checkpoint },
      // Without admission webhooks, whose pods may be gone with the old machines.
      save(settings, { ...operation, run: "maintenance", forcesNewCluster: source.kind === "own-data" && !takesOver }),
      { kind: "start" },
      { kind: "await-api" },
      { kind: "publish-join-objects", settings },
      { kind: "label-control-plane", name: settings.name },
      { kind: "stop" },
      save(settings),
    ],
    undo: [
      { kind: "discard-staged-store" },
      ...rollBack(settings, operation),
      ...(previous !== undefined && machine.isRunning ? [{ kind: "start" } as const] : []),
    ],
    finish: [{ kind: "start" }, { kind: "await-api" }, { kind: "notify-nodes" }],
  };
}

/** Why this machine could not take over, even with all control planes lost. An interrupted takeover counts. */
export function obstacleToTakingOver(machine: MachineFacts): Rejection | undefined {
  const operation = machine.settings?.operation;
  if (operation?.kind === "restore") return unfinished(operation);
  const base = baseOf(machine.settings, { machine, source: { kind: "own-data", isTakeover: true } });
  return "reason" in base ? base : undefined;
}

/** A takeover that was interrupted after its point of no return has left a control plane, which may not run yet. */
function restOfTakeover({ machine, members = [] }: RestoreFacts): Plan | undefined {
  const { settings, otherControlPlanes } = machine;
  if (settings?.hasTakenOver !== true || settings.operation !== undefined) return undefined;
  // The store is the better source: the API still lists the former API servers until their leases expire.
  const others = members.length > 0 ? members.map(({ address }) => address) : otherControlPlanes;
  if (others.some((address) => address !== settings.address) || isSuperseded(machine)) return undefined;
  return {
    steps: [
      { kind: "start" },
      { kind: "await-api" },
      { kind: "notify-nodes" },
      { kind: "publish-join-objects", settings },
    ],
    notes: ["this machine had already taken over"],
  };
}

/** The machine and the cluster that the new generation continues. */
function baseOf(
  previous: MachineSettings | undefined,
  { machine, source }: Pick<RestoreFacts, "machine" | "source">,
): MachineSettings | Rejection {
  if (source.kind === "own-data" && source.isTakeover === true && previous?.isStandby !== true)
    return reject(
      "machine.not-standby",
      "this machine is not a standby: on a control plane, use keelson restore --force-new-cluster",
    );
  if (source.kind === "own-data" && source.isTakeover !== true && previous?.isStandby === true)
    return reject("machine.not-control-plane", "this machine is a standby: use keelson takeover");
  if (previous?.role === "worker")
    return reject("machine.not-control-plane", "a worker has no store: run this on a control plane or a new machine");
  if (previous?.role === "store")
    return reject(
      "machine.not-control-plane",
      "a store-only machine lacks the cluster's keys: run this on a control plane or a new machine",
    );
  if (source.kind === "own-data") {
    if (previous?.operation !== undefined && previous.operation.kind !== "reconfigure")
      return unfinished(previous.operation);
    if (previous !== undefined && machine.memberId !== undefined) return previous;
    return reject("machine.none", "this machine has no store data to go on with: restore a backup instead");
  }
  const { origin } = source;
  if (previous !== undefined) {
    // Its own settings and keys are newer than those in a backup of the same cluster.
    const isOwn = origin === undefined || clusterIdOf(origin.cluster) === clusterIdOf(previous.cluster);
    return isOwn ? previous : { ...previous, cluster: origin.cluster };
  }
  if (origin !== undefined && source.machine !== undefined)
    return { ...source.machine, cluster: origin.cluster, apiServers: [] };
  return reject(
    "machine.none",
    "this backup has no keys, and this machine is in no cluster: restore an encrypted backup of a control plane, " +
      "or first make a new cluster (keelson init, or keelson up and down), whose new CA cuts off all workers and kubeconfig files",
  );
}

function nextGeneration(base: MachineSettings, facts: RestoreFacts): MachineSettings {
  const { machine, source, generations, nowMs, newToken, peerUrlOf } = facts;
  const { isStandby = false, ...settings } = withoutOperation(base);
  const { name, address, apiPort, cluster } = settings;
  const origin = source.kind === "backup" ? source.origin : undefined;
  const known = [...[cluster, origin?.cluster ?? cluster].map(generationOf), machine.newestGeneration, ...generations];
  const former = new Set([
    ...machine.otherControlPlanes,
    ...(origin?.controlPlanes ?? []),
    ...(cluster.formerControlPlanes ?? []),
  ]);
  former.delete(address);
  return {
    ...settings,
    ...(isStandby && { hasTakenOver: true }),
    cluster: {
      ...cluster,
      id: clusterIdOf(cluster),
      storeToken: newToken,
      generation: nextGenerationNumber(known, nowMs),
      formerControlPlanes: [...former].slice(0, formerControlPlanesMax),
    },
    apiServers: [`${address}:${apiPort}`],
    store: { initialCluster: `${name}=${peerUrlOf(address)}`, state: "new" },
  };
}
