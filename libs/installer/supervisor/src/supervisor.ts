// The processes of a machine or a local cluster: started in the order of their stages, watched, and stopped in reverse.
// `processes.json` records their states: for the kubelet, which shows them as pods, and in case the supervisor is killed.
import { existsSync } from "node:fs";
import { dirname } from "node:path";
import { writeWhole } from "@keelson/adapters/whole-file";
import { AppError } from "@keelson/base";
import { Deadline, whenPassed } from "./deadline.ts";
import { keepLogsSmall } from "./logs/log-rotation.ts";
import { logPlace } from "./logs/process-output.ts";
import type { ProcessKind, ProcessSpec, ProcessState } from "./process-spec.ts";
import { SupervisedProcess } from "./supervised-process.ts";

export type Supervisor = {
  readonly states: () => readonly ProcessState[];
  /** Starts everything, lower stages first. A process waits only briefly for its dependency, because services retry. */
  start(): void;
  /**
   * Resolves when all wanted processes are ready. Rejects with AppError `local.not-ready` when no further process
   * becomes ready within a `Deadline` of `timeoutMs`, and with `local.refused` when one repeatedly rejects its data.
   */
  allReady(timeoutMs: number): Promise<void>;
  /** One process by name; rejects with AppError `local.unknown-process`. `holdMs` delays the restart after a kill. */
  act(action: ProcessAction, name: string, holdMs?: number): Promise<void>;
  /**
   * Stops a process gracefully and starts it again, unless it is stopped meanwhile. Does not wait until it is ready.
   */
  restart(name: string): Promise<void>;
  /** Changes how a process is started from its next start on: another binary, other flags. */
  respec(name: string, change: (spec: ProcessSpec) => ProcessSpec): void;
  stop(): Promise<void>;
  onChange(listener: () => void): void;
};

export const processActions = ["start", "stop", "kill", "pause", "resume"] as const;
export type ProcessAction = (typeof processActions)[number];

/** The kind of process that each kind needs. */
const dependencyOf: Partial<Record<ProcessKind, ProcessKind>> = {
  apiserver: "store",
  scheduler: "apiserver",
  "controller-manager": "apiserver",
  "cloud-controller-manager": "apiserver",
  node: "apiserver",
  network: "apiserver",
  proxy: "apiserver",
  dns: "apiserver",
  ingress: "apiserver",
};

export function createSupervisor(specs: readonly ProcessSpec[], processesFile: string): Supervisor {
  const listeners: (() => void)[] = [];
  const processes = new Map<string, SupervisedProcess>();
  const states = (): ProcessState[] =>
    [...processes.values()].flatMap(({ spec, state }) =>
      spec.isOnDemand === true && state.stopped && !state.alive ? [] : state,
    );
  const changed = (): void => {
    recordProcesses(processesFile, states());
    for (const listener of listeners) listener();
  };
  const mustWait = ({ kind, after = [], requiredFiles = [], mayStart }: ProcessSpec) => {
    const needed = dependencyOf[kind];
    return () => {
      if (after.some((name) => processes.get(name)?.state.ready !== true)) return "must";
      if (!requiredFiles.every((file) => existsSync(file)) || mayStart?.() === false) return "must";
      const there = states().filter((state) => state.kind === needed && !state.stopped);
      return there.length > 0 && there.every(({ ready }) => !ready);
    };
  };
  for (const spec of specs) processes.set(spec.name, new SupervisedProcess(spec, changed, mustWait(spec)));
  const find = (name: string): SupervisedProcess => {
    const found = processes.get(name);
    if (found !== undefined) return found;
    throw new AppError(
      "local.unknown-process",
      `no process named ${name}; there are ${[...processes.keys()].join(", ")}`,
    );
  };
  const stopLogRotation = keepLogsSmall(specs.map(({ logFile }) => dirname(logFile)));
  return {
    states,
    onChange: (listener) => void listeners.push(listener),
    start: () => {
      const stages = [...processes.values()].sort((a, b) => a.spec.stage - b.spec.stage);
      for (const process of stages) if (process.spec.isOnDemand !== true) process.start();
    },
    allReady: (timeoutMs) =>
      new Promise((resolve, reject) => {
        const waiting = (): string[] =>
          states()
            .filter((state) => !state.ready && !state.stopped)
            .map(describe);
        const deadline = new Deadline(timeoutMs);
        const giveUp = (): void =>
          reject(
            new AppError("local.not-ready", `not ready after ${deadline.waitedSeconds} s: ${waiting().join("; ")}`),
          );
        const cancel = whenPassed(deadline, giveUp, () => startingPids(states()));
        let fewest = Number.POSITIVE_INFINITY;
        const check = (): void => {
          const refusing = states().find(refusesData);
          if (refusing !== undefined) {
            cancel();
            reject(new AppError("local.refused", describe(refusing)));
            return;
          }
          const { length } = waiting();
          if (length >= fewest) return;
          fewest = length;
          deadline.renew();
          if (length > 0) return;
          cancel();
          resolve();
        };
        listeners.push(check);
        check();
      }),
    act: async (action, name, holdMs) => {
      const process = find(name);
      if (action === "stop") await process.stop();
      else if (action === "kill") process.kill(holdMs);
      else process[action]();
    },
    restart: async (name) => find(name).restart(),
    respec: (name, change) => {
      const process = find(name);
      process.respec(change(process.spec));
    },
    stop: async () => {
      const all = [...processes.values()];
      // Clients of the API server first and together, then the API servers, then the store and the runtimes.
      for (const group of [
        all.filter(({ spec }) => spec.drainMs !== undefined),
        all.filter(({ spec }) => spec.stage >= 2),
        all.filter(({ spec }) => spec.stage === 1),
        all.filter(({ spec }) => spec.stage === 0),
      ]) {
        await Promise.all(group.map((process) => process.stop()));
      }
      stopLogRotation();
    },
  };
}

/** The processes whose work a wait for readiness counts as progress. One that keeps crashing makes none. */
export function startingPids(states: readonly ProcessState[]): readonly (number | undefined)[] {
  return states.filter(({ ready, crashLoop }) => !ready && crashLoop === undefined).map(({ pid }) => pid);
}

/** Errors that a restart does not fix. It is retried a few times, since a lock may belong to a process that is exiting. */
const permanentFailure =
  /\((store\.(newer-data|foreign-data|bad-initial-cluster|other-format|identity-(damaged|missing)|not-mounted|disk-failing)|storage\.damaged|raft\.state-mismatch|dir\.(locked|unusable)|disk\.full)\)$/;
const startsBeforeGivingUp = 3;

function refusesData({ lastExit = "", restarts }: ProcessState): boolean {
  return restarts + 1 >= startsBeforeGivingUp && permanentFailure.test(lastExit);
}

function describe(state: ProcessState): string {
  const why = state.lastExit === undefined ? "not answering yet" : state.lastExit;
  return `${state.name} (${why}; ${logPlace(state)})`;
}

/** No process depends on the file, so a full disk is no reason to stop. */
function recordProcesses(file: string, states: readonly ProcessState[]): void {
  try {
    writeWhole(file, `${JSON.stringify({ supervisor: process.pid, processes: states }, null, 1)}\n`, { sync: false });
  } catch {
    // It is retried at the next change of a process.
  }
}
