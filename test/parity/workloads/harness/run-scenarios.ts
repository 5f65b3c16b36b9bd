// Runs scenarios on one cluster: first the independent ones concurrently, then those that run alone, then one batch for
// each kind of restart.
import { createHash } from "node:crypto";
import { setMaxListeners } from "node:events";
import type { Event, Pod } from "@keelson/api";
import { podState } from "../pod-state.ts";
import type { Context, Restart, Scenario } from "../scenario.ts";
import { createContext, type Own, seenEvent, type Shared } from "./context.ts";

export type Outcome = {
  readonly name: string;
  readonly observations: Readonly<Record<string, unknown>>;
  readonly seconds: number;
  /** Why the scenario did not complete, with the state of its pods. */
  readonly error?: string;
};

export type RunOptions = {
  readonly parallel: number;
  /** For scenarios that set none. */
  readonly timeoutSeconds: number;
  readonly report: (outcome: Outcome) => void;
  /** Resolves when the nodes can run pods. */
  readonly nodesReady: () => Promise<void>;
};

export async function runScenarios(scenarios: readonly Scenario[], shared: Shared, options: RunOptions): Promise<void> {
  const run = async (scenario: Scenario, restart: Context["restart"] = noRestart): Promise<void> =>
    options.report(await runScenario({ timeoutSeconds: options.timeoutSeconds, ...scenario }, shared, restart));
  const independent = scenarios.filter(({ alone, restarts }) => alone !== true && restarts === undefined);
  // Slow ones start first, so that the others run while those wait. The order of the namespaces, which are hashes, mixes
  // scenarios that mostly wait for a state to settle with those that keep the processors busy with containers.
  const queue = independent
    .toSorted((a, b) => (namespaceOf(a) < namespaceOf(b) ? -1 : 1))
    .toSorted((a, b) => Number(b.slow ?? false) - Number(a.slow ?? false));
  const work = async (): Promise<void> => {
    for (let next = queue.shift(); next !== undefined; next = queue.shift()) await run(next);
  };
  await Promise.all(Array.from({ length: options.parallel }, work));
  const runBatch = async (batch: readonly Scenario[], what: Restart): Promise<void> => {
    const barrier = new RestartBarrier(batch.length, async (whileDown) => {
      await shared.cluster.kill(what);
      await whileDown();
      await shared.cluster.start(what);
      await options.nodesReady();
    });
    await Promise.all(batch.map((scenario) => barrier.join((restart) => run(scenario, restart))));
  };
  for (const scenario of scenarios.filter(({ alone }) => alone === true))
    await (scenario.restarts === undefined ? run(scenario) : runBatch([scenario], scenario.restarts));
  for (const what of ["kubelet", "runtime", "node"] as const)
    await runBatch(
      scenarios.filter(({ alone, restarts }) => alone !== true && restarts === what),
      what,
    );
}

function namespaceOf({ name }: Scenario): string {
  return `s${createHash("sha256").update(name).digest("hex").slice(0, 10)}`;
}

function noRestart(): never {
  throw new Error("the scenario does not say what it restarts");
}

/** Restarts each time that every scenario of a batch has asked for it or ended. */
class RestartBarrier {
  #running: number;
  #waiting: { readonly whileDown: () => Promise<unknown>; readonly done: PromiseWithResolvers<void> }[] = [];
  readonly #restart: (whileDown: () => Promise<unknown>) => Promise<void>;

  constructor(size: number, restart: (whileDown: () => Promise<unknown>) => Promise<void>) {
    this.#running = size;
    this.#restart = restart;
  }

  async join(run: (restart: Context["restart"]) => Promise<void>): Promise<void> {
    await run((whileDown = () => Promise.resolve()) => {
      const done = Promise.withResolvers<void>();
      this.#waiting.push({ whileDown, done });
      this.#restartIfAllWait();
      return done.promise;
    });
    this.#running--;
    this.#restartIfAllWait();
  }

  #restartIfAllWait(): void {
    const waiting = this.#waiting;
    if (waiting.length === 0 || waiting.length < this.#running) return;
    this.#waiting = [];
    const restarted = this.#restart(() => Promise.all(waiting.map((one) => one.whileDown().catch(one.done.reject))));
    for (const { done } of waiting) restarted.then(done.resolve, done.reject);
  }
}

async function runScenario(
  scenario: Scenario & { readonly timeoutSeconds: number },
  shared: Shared,
  restart: Context["restart"],
): Promise<Outcome> {
  const { name, timeoutSeconds } = scenario;
  const began = Date.now();
  const end = new AbortController();
  setMaxListeners(0, end.signal);
  const timeout = Promise.withResolvers<never>();
  const startTimer = () =>
    shared.clock.after(timeoutSeconds * 1_000, () => {
      const waits = [...own.waits].map(({ what }) => what.replace(/\s+/g, " ")).join("; ");
      timeout.reject(new Error(`timed out after ${timeoutSeconds} s, waiting for ${waits || "a request"}`));
    });
  let cancelTimer = startTimer();
  const own: Own = {
    namespace: namespaceOf(scenario),
    signal: end.signal,
    observations: {},
    cleanUps: [],
    waits: new Set(),
    // The wait for the rest of the batch does not count, and the timeout starts again afterwards.
    restart: async (whileDown) => {
      cancelTimer();
      const down = async (): Promise<unknown> => {
        cancelTimer = startTimer();
        return Promise.race([whileDown?.(), timeout.promise]).finally(() => cancelTimer());
      };
      await restart(down);
      cancelTimer = startTimer();
    },
  };
  const t = createContext(shared, own);
  let error: string | undefined;
  try {
    await Promise.race([prepare(t).then(() => scenario.run(t)), timeout.promise]);
    if (Object.keys(own.observations).length === 0) throw new Error("the scenario observed nothing");
  } catch (thrown) {
    error = [thrown instanceof Error ? thrown.message : String(thrown), ...describePods(shared, t)].join("\n");
  }
  cancelTimer();
  end.abort();
  const outcome = { name, observations: { ...own.observations }, seconds: (Date.now() - began) / 1_000 };
  const deletePods = () => t.api.call("DELETE", t.path("Pod"), { gracePeriodSeconds: 1 });
  for (const cleanUp of [...own.cleanUps.toReversed(), deletePods]) {
    try {
      await cleanUp();
    } catch (thrown) {
      error ??= `cleaning up: ${String(thrown)}`;
    }
  }
  return error === undefined ? outcome : { ...outcome, error };
}

/** The namespace is never deleted: that would cost more CPU than most scenarios. */
async function prepare(t: Context): Promise<void> {
  await t.api.call("POST", t.path("Namespace"), { metadata: { name: t.namespace } });
  await t.until("ServiceAccount", "default", () => true);
  await t.until("ConfigMap", "kube-root-ca.crt", () => true);
}

function describePods({ watches }: Shared, { namespace }: Context): readonly string[] {
  const all = <T>(kind: string) => [...watches.collection(kind, namespace).objects.values()] as T[];
  const warnings = all<Event>("Event").filter(({ type }) => type === "Warning");
  return [
    ...all<Pod>("Pod").map((pod) => `pod ${pod.metadata?.name}: ${JSON.stringify(podState(pod))}`),
    ...warnings.map(seenEvent).map(({ reason, message }) => `Event ${reason}: ${message}`),
  ].slice(0, 12);
}
