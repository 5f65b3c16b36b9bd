// The CPU manager's static policy. A container's exclusive CPUs are recorded in its pod's directory before it is created, and it keeps
// them until the pod has finished, also across a restart of the kubelet. All other containers share the remaining CPUs.
import { type Container, isJsonObject, parseJson, type Pod, qosClassOf } from "@keelson/api";
import { AppError, must } from "@keelson/base";
import {
  amountsOfContainer,
  type Cpu,
  exclusiveCpuCount,
  formatCpuList,
  initContainers,
  isSidecar,
  mainContainers,
  parseCpuList,
  type PendingResize,
  podDirectory,
  podsDirectory,
  type RuntimePod,
  takeCpus,
  type Verdict,
} from "@keelson/pods";
import type { FileTree, Logger, Scope } from "@keelson/ports";
import { describeFailure } from "../cri/rpc-errors.ts";
import type { RuntimeClient } from "../cri/runtime-client.ts";
import { readCpuTopology, readHostFile } from "../host/host-facts.ts";
import { cpusetCallsMax, cpusetCallTimeoutMs } from "../limits.ts";
import { Semaphore } from "../pods/semaphore.ts";
import { makeDirectories } from "../volumes/directories.ts";
import { writeRecord } from "../volumes/write-record.ts";
import type { StaticCpuPolicy } from "./flags.ts";

export type CpuManagerWorld = {
  readonly files: FileTree;
  readonly logger: Logger;
  readonly runtime: Pick<RuntimeClient, "resizeContainer">;
  /** `--root-dir`. */
  readonly root: string;
  readonly policy: StaticCpuPolicy;
  readonly runtimePods: () => readonly RuntimePod[];
  /** Whether the pod runs or may run again. */
  readonly isActive: (podUid: string) => boolean;
};

/** The exclusive CPUs of one pod, by container name. */
type Assignments = ReadonlyMap<string, readonly number[]>;

type Placement = { readonly uid: string; readonly container: string; readonly cpusetCpus: string };

type State = {
  readonly topology: readonly Cpu[];
  readonly reserved: readonly number[];
  /** The CPUs that are not reserved. */
  readonly assignable: readonly number[];
  /** By pod UID. */
  readonly pods: Map<string, Assignments>;
};

export class CpuManager {
  readonly #world: CpuManagerWorld;
  readonly #turns = new Semaphore(1);
  /** The CPUs that the runtime was last told, by container ID. */
  readonly #applied = new Map<string, string>();
  /** The CPUs that the running containers should have, by container ID. */
  #wanted: ReadonlyMap<string, Placement> = new Map();
  /** The IDs of the containers whose CPUs are being set. */
  readonly #updating = new Set<string>();
  readonly #calls = new Semaphore(cpusetCallsMax);
  #state: State | undefined;

  constructor(world: CpuManagerWorld) {
    this.#world = world;
  }

  /** Gives the CPUs of finished pods back to the other containers, and retries what has failed. */
  async follow(scope: Scope): Promise<void> {
    const { files, isActive, logger, policy, root } = this.#world;
    while (!scope.stopped) {
      await this.#inTurn(async (state) => {
        for (const uid of state.pods.keys())
          if (!isActive(uid) && (await files.look(podDirectory(root, uid))) === undefined) state.pods.delete(uid);
        return state;
      })
        .then((state) => this.#updateRunning(state))
        .catch((error: unknown) => logger.log("warn", "failed to reconcile CPUs", { reason: describeFailure(error) }));
      await scope.sleep(policy.reconcileEveryMs);
    }
  }

  /** The CPUs for a container that is about to start. Throws `kubelet.cpus` if too few are free. */
  async assign(pod: Pod, container: Container): Promise<readonly number[]> {
    const { files, root } = this.#world;
    const uid = pod.metadata.uid ?? "";
    const count = exclusiveCpuCount(pod, container);
    if (count === 0) return await this.#inTurn((state) => this.#shared(state));
    const assigned = await this.#inTurn(async (state) => {
      const own = new Map(state.pods.get(uid));
      const cpus = own.get(container.name) ?? this.#choose(state, pod, count);
      own.set(container.name, cpus);
      const lists = [...own].map(([name, ids]) => [name, formatCpuList(ids)]);
      await makeDirectories(files, podDirectory(root, uid));
      await writeRecord(files, recordPath(root, uid), JSON.stringify(Object.fromEntries(lists)));
      state.pods.set(uid, own);
      return { state, cpus };
    });
    await this.#updateRunning(assigned.state);
    return assigned.cpus;
  }

  /** Rejects a pod that asks for a part of a core, if the policy gives only whole ones. */
  async verdict(pod: Pod): Promise<Verdict | undefined> {
    if (!this.#world.policy.wholeCoresOnly) return undefined;
    const { topology } = await this.#inTurn((state) => state);
    const threads = Math.floor(topology.length / new Set(topology.map(({ core }) => core)).size);
    const count = containersOf(pod)
      .map((container) => exclusiveCpuCount(pod, container))
      .find((one) => one % threads !== 0);
    if (count === undefined) return undefined;
    const told = `SMT Alignment Error: requested ${count} cpus not multiple cpus per core = ${threads}`;
    return { reason: "SMTAlignmentError", message: `Pod was rejected: ${told}`, told };
  }

  /** Exclusive CPUs cannot change, so neither can the CPU of a Guaranteed pod. */
  resizeVerdict(granted: Pod, wanted: Pod): PendingResize | undefined {
    const requests = (pod: Pod): string =>
      containersOf(pod)
        .map((one) => amountsOfContainer(one).cpuRequest)
        .join();
    if (qosClassOf(wanted) !== "Guaranteed" || requests(granted) === requests(wanted)) return undefined;
    return {
      reason: "Infeasible",
      message: 'Resize is infeasible for Guaranteed Pods alongside CPU Manager policy "static"',
    };
  }

  /** For the pod resources API: the CPUs that can be assigned, and a container's exclusive ones. */
  assignable(): Promise<readonly number[]> {
    return this.#inTurn(({ assignable }) => assignable);
  }

  exclusive(podUid: string, container: string): Promise<readonly number[]> {
    return this.#inTurn(({ pods }) => pods.get(podUid)?.get(container) ?? []);
  }

  /** An init container has ended when a later container starts, so that one may have its CPUs. */
  #choose(state: State, pod: Pod, count: number): readonly number[] {
    const own = [...(state.pods.get(pod.metadata.uid ?? "") ?? [])];
    const hasEnded = (name: string): boolean => initContainers(pod).some((one) => one.name === name && !isSidecar(one));
    const busy = own.flatMap(([name, ids]) => (hasEnded(name) ? [] : ids));
    const reusable = [...new Set(own.flatMap(([, ids]) => ids))].filter((id) => !busy.includes(id));
    const take = (free: readonly number[], wanted: number) =>
      takeCpus(state.topology, { count: wanted, free, wholeCoresOnly: this.#world.policy.wholeCoresOnly });
    const reused = take(reusable, Math.min(count, reusable.length)) ?? [];
    const free = this.#unassigned(state);
    const added = take(free, count - reused.length);
    if (added !== undefined) return [...reused, ...added];
    const amounts = `requested=${count}, available=${free.length + reused.length}`;
    throw new AppError("kubelet.cpus", `not enough cpus available to satisfy request: ${amounts}`, { retryable: true });
  }

  #unassigned({ assignable, pods }: State): readonly number[] {
    const taken = new Set(
      [...pods].flatMap(([uid, own]) => (this.#world.isActive(uid) ? [...own.values()].flat() : [])),
    );
    return assignable.filter((id) => !taken.has(id));
  }

  /** To a runtime, no CPUs would mean all of them. So if none is left, even a strict policy shares the reserved ones. */
  #shared(state: State): readonly number[] {
    const unassigned = this.#unassigned(state);
    return this.#world.policy.isStrict && unassigned.length > 0 ? unassigned : [...state.reserved, ...unassigned];
  }

  /** Runs outside the turns, so that a slow runtime does not delay the start of other containers. */
  async #updateRunning(state: State): Promise<void> {
    const shared = this.#shared(state);
    const wanted = new Map<string, Placement>();
    for (const { uid, containers } of this.#world.runtimePods())
      for (const { id, name } of containers.filter(({ phase }) => phase === "running"))
        wanted.set(id, { uid, container: name, cpusetCpus: formatCpuList(state.pods.get(uid)?.get(name) ?? shared) });
    this.#wanted = wanted;
    for (const id of this.#applied.keys()) if (!wanted.has(id)) this.#applied.delete(id);
    await Promise.all([...wanted.keys()].filter((id) => !this.#updating.has(id)).map((id) => this.#update(id)));
  }

  /** A container has one call at a time, so an earlier list cannot overwrite a later one. `follow` retries a failure. */
  async #update(id: string): Promise<void> {
    const { logger, runtime } = this.#world;
    this.#updating.add(id);
    try {
      for (let next = this.#outdated(id); next !== undefined; next = this.#outdated(id)) {
        const { cpusetCpus } = next;
        this.#applied.delete(id); // a call that fails may still take effect
        await this.#calls.withPermit(() => runtime.resizeContainer(id, { cpusetCpus }, cpusetCallTimeoutMs));
        this.#applied.set(id, cpusetCpus);
      }
    } catch (error) {
      logger.log("warn", "failed to set a container's CPUs", {
        ...this.#wanted.get(id),
        reason: describeFailure(error),
      });
    } finally {
      this.#updating.delete(id);
    }
  }

  #outdated(id: string): Placement | undefined {
    const wanted = this.#wanted.get(id);
    return wanted?.cpusetCpus === this.#applied.get(id) ? undefined : wanted;
  }

  #inTurn<T>(task: (state: State) => T | Promise<T>): Promise<T> {
    return this.#turns.withPermit(async () => await task((this.#state ??= await readState(this.#world))));
  }
}

async function readState({ files, policy, root }: CpuManagerWorld): Promise<State> {
  const topology = await readCpuTopology(files);
  const all = topology.map(({ id }) => id);
  const reserved =
    typeof policy.reserved === "number"
      ? must(
          takeCpus(topology, { count: policy.reserved, free: all, wholeCoresOnly: false }),
          "the host has the reserved CPUs",
        )
      : policy.reserved;
  const assignable = all.filter((id) => !reserved.includes(id));
  const pods = new Map<string, Assignments>();
  const directory = podsDirectory(root);
  for (const uid of (await files.look(directory)) === undefined ? [] : await files.list(directory))
    pods.set(uid, parseRecord(await readHostFile(files, recordPath(root, uid)), assignable));
  return { topology, reserved, assignable, pods };
}

/** A container gets new CPUs at its next start if a power cut has damaged the record, or if one of its CPUs is now offline or reserved. */
function parseRecord(text: string, assignable: readonly number[]): Assignments {
  const parsed = parseJson(text);
  const entries = Object.entries(parsed.ok && isJsonObject(parsed.value) ? parsed.value : {}).flatMap(
    ([name, list]) => {
      const ids = typeof list === "string" ? parseCpuList(list) : undefined;
      return ids?.every((id) => assignable.includes(id)) === true ? [[name, ids] as const] : [];
    },
  );
  return new Map(entries);
}

function recordPath(root: string, uid: string): string {
  return `${podDirectory(root, uid)}/cpus.json`;
}

function containersOf(pod: Pod): readonly Container[] {
  return [...initContainers(pod), ...mainContainers(pod)];
}
