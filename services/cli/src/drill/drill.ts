// The course of a drill: check, ask, lock, then kill the leader of each chosen component in turn.
// Nothing is killed unless the whole control plane is healthy, nothing is killed after a failure or an interrupt, and every way
// out cleans up. The supervisors restart what is killed, so even a drill that dies leaves no process down.
import { messageOfAppError, must } from "@keelson/base";
import type { ClusterProcess, ControlPlaneProcesses, ElectedKind, ProcessSurvey } from "@keelson/machine";
import type { ChartCall, LedgerVerdict } from "@keelson/operator-chaos";
import { isSameProcess, leaderAmong, processLabel } from "./control-plane.ts";
import { findingsShownMax, probeEveryMs, surveyEveryMs } from "./limits.ts";
import { obstaclesIn } from "./readiness.ts";
import type { DrillTraffic } from "./traffic.ts";
import { type Check, waitFor } from "./wait.ts";

export type DrillOptions = {
  readonly controlPlane: ControlPlaneProcesses;
  readonly traffic: DrillTraffic;
  /** The components whose leaders are killed, in this order. */
  readonly components: readonly ElectedKind[];
  /** The limit from a kill until the control plane is healthy again. */
  readonly recoveryMs: number;
  /** The limit of each wait that is no recovery. */
  readonly housekeepingMs: number;
  readonly interrupt: AbortSignal;
  /** Shows the plan, and rejects unless the user agrees. */
  readonly confirm: (leaders: readonly ClusterProcess[]) => Promise<void>;
  readonly say: (line: string) => void;
};

/** One kill. The later fields are set as far as the recovery came. Times count from the kill. */
export type DrillStep = {
  readonly component: ElectedKind;
  readonly killed: string;
  workingAfterMs?: number;
  healthyAfterMs?: number;
  successor?: string;
};

/** The verdicts other than `passed`, most important first. With `refused`, nothing was killed. */
const setbacks = ["failed", "interrupted", "refused", "inconclusive"] as const;
type Setback = (typeof setbacks)[number];

export type DrillReport = {
  readonly verdict: "passed" | Setback;
  readonly problems: readonly string[];
  readonly steps: readonly DrillStep[];
  readonly ledger?: LedgerVerdict | undefined;
};

/** When things happened, for a chart. Times are monotonic. */
export type DrillCourse = {
  /** The start, in RFC 3339. */
  readonly date: string;
  readonly startedMs: number;
  readonly endMs: number;
  readonly kills: readonly { readonly step: DrillStep; readonly atMs: number }[];
  readonly calls: readonly ChartCall[];
};

/** Lets the killed process restart, if it is being kept down. */
type EndHold = (() => Promise<void>) | undefined;

const proofs: Readonly<Record<ElectedKind, string>> = {
  store: "a write succeeded",
  scheduler: "a new pod was considered",
  "controller-manager": "a new ReplicaSet was reconciled",
};

export class Drill {
  readonly #options: DrillOptions;
  readonly #steps: DrillStep[] = [];
  readonly #kills: DrillCourse["kills"][number][] = [];
  readonly #problems: { readonly setback: Setback; readonly text: string }[] = [];
  #survey: ProcessSurvey = { processes: [], problems: [] };
  #ledger: LedgerVerdict | undefined;

  constructor(options: DrillOptions) {
    this.#options = options;
  }

  /** Each kill, with its monotonic time. */
  get kills(): DrillCourse["kills"] {
    return this.#kills;
  }

  async run(): Promise<DrillReport> {
    try {
      if (await this.#isAllowed()) await this.#runLocked();
    } catch (error) {
      this.#giveUp(messageOfAppError(error));
    }
    const verdict = setbacks.find((one) => this.#problems.some(({ setback }) => setback === one)) ?? "passed";
    return { verdict, problems: this.#problems.map(({ text }) => text), steps: this.#steps, ledger: this.#ledger };
  }

  async #isAllowed(): Promise<boolean> {
    this.#survey = await this.#options.controlPlane.survey();
    for (const obstacle of obstaclesIn(this.#survey, this.#options.components)) this.#giveUp(obstacle);
    if (this.#problems.length > 0) return false;
    await this.#options.confirm(this.#options.components.map((kind) => this.#leader(kind)));
    return true;
  }

  async #runLocked(): Promise<void> {
    const unlock = await this.#options.controlPlane.lock();
    try {
      if (!(await this.#prepare())) return;
      for (const kind of this.#options.components) if (!(await this.#killLeader(kind))) break;
    } finally {
      await this.#finish().finally(unlock);
    }
  }

  /** Each probe must work before the first kill. Otherwise a policy that rejects it would look like a failure to recover. */
  async #prepare(): Promise<boolean> {
    const { traffic, housekeepingMs } = this.#options;
    await traffic.prepare();
    const limit = AbortSignal.timeout(housekeepingMs);
    for (const kind of this.#options.components) {
      const missing = await this.#wait(traffic.probe(kind), limit, surveyEveryMs);
      if (missing !== undefined) return this.#giveUp(`the probe of the ${kind} fails without a fault: ${missing}`);
    }
    await traffic.start();
    return true;
  }

  /** Resolves with whether the drill may go on. */
  async #killLeader(component: ElectedKind): Promise<boolean> {
    const { traffic, housekeepingMs, interrupt, say } = this.#options;
    const obstacle = await this.#awaitHealthy(AbortSignal.timeout(housekeepingMs));
    if (obstacle !== undefined || interrupt.aborted)
      return this.#giveUp(`before the kill of the ${component}: ${obstacle}`);
    if (traffic.failure() !== undefined) return false; // `#finish` reports it
    const victim = this.#leader(component);
    const step: DrillStep = { component, killed: processLabel(victim) };
    let endHold: EndHold;
    try {
      endHold = await this.#kill(victim);
    } catch (error) {
      return this.#record(
        "inconclusive",
        `${step.killed} may or may not have been killed: ${messageOfAppError(error)}`,
      );
    }
    this.#steps.push(step);
    say(`killed ${step.killed} (pid ${victim.pid})`);
    return this.#awaitRecovery(victim, step, endHold);
  }

  /** A store member is never kept down, since the quorum has no reserve without it. */
  async #kill(victim: ClusterProcess): Promise<EndHold> {
    const { controlPlane, recoveryMs } = this.#options;
    const hasStandby = this.#survey.processes.some(({ kind, role }) => kind === victim.kind && role === "standby");
    if (hasStandby && controlPlane.killAndHold !== undefined) return controlPlane.killAndHold(victim, recoveryMs);
    await controlPlane.kill(victim);
    return undefined;
  }

  async #awaitRecovery(victim: ClusterProcess, step: DrillStep, endHold: EndHold): Promise<boolean> {
    const { traffic, recoveryMs, say } = this.#options;
    const { component, killed } = step;
    const killedMs = performance.now();
    this.#kills.push({ step, atMs: killedMs });
    const limit = AbortSignal.timeout(recoveryMs);
    const fail = (missing: string): false =>
      this.#giveUp(`${recoveryMs / 1_000} s after the kill of ${killed}: ${missing}`, "failed");

    const notWorking = await this.#wait(traffic.probe(component), limit, probeEveryMs);
    const waitedMs = Math.round(performance.now() - killedMs);
    await endHold?.().catch((error: unknown) =>
      say(`  ${killed} restarts at the timeout: ${messageOfAppError(error)}`),
    );
    if (notWorking !== undefined) return fail(notWorking);
    step.workingAfterMs = waitedMs;
    say(`  ${proofs[component]} after ${step.workingAfterMs} ms`);

    const unhealthy = await this.#awaitHealthy(limit, victim);
    if (unhealthy !== undefined) return fail(unhealthy);
    step.healthyAfterMs = Math.round(performance.now() - killedMs);
    step.successor = processLabel(this.#leader(component));
    say(`  ${step.successor} leads, and all are healthy after ${(step.healthyAfterMs / 1_000).toFixed(1)} s`);
    // A quick restart can hide that no other process is able to take over.
    if (step.successor === killed)
      this.#record("inconclusive", `${killed} leads again, so no failover to another ${component} was shown`);
    return true;
  }

  /** Waits until nothing speaks against a kill, and `killed` has been replaced. Leaves that survey in `#survey`. */
  #awaitHealthy(limit: AbortSignal, killed?: ClusterProcess): Promise<string | undefined> {
    const { controlPlane, traffic } = this.#options;
    let revision: number | undefined;
    const check: Check = async () => {
      // A member that has a write from after the start of this wait is in touch with the leader.
      revision ??= await traffic.write();
      this.#survey = await controlPlane.survey();
      if (killed !== undefined && this.#survey.processes.some((one) => isSameProcess(one, killed)))
        return `process ${killed.pid} has not ended`;
      const obstacles = obstaclesIn(this.#survey, this.#options.components, revision);
      return obstacles.length === 0 ? undefined : obstacles.join("; ");
    };
    return this.#wait(check, limit, surveyEveryMs);
  }

  /** An interrupt does not end this. */
  async #finish(): Promise<void> {
    const { traffic, housekeepingMs, say } = this.#options;
    say("cleaning up");
    try {
      await traffic.stop();
      const hasKilled = this.#steps.length > 0;
      const failure = traffic.failure();
      if (failure !== undefined) this.#record(hasKilled ? "failed" : "refused", failure);
      if (hasKilled) await this.#judge();
    } finally {
      const left = await waitFor(() => traffic.cleanUp(), {
        signal: AbortSignal.timeout(housekeepingMs),
        everyMs: surveyEveryMs,
      });
      if (left !== undefined)
        this.#record("inconclusive", `not cleaned up: ${left}; the next drill deletes the namespace`);
    }
  }

  async #judge(): Promise<void> {
    try {
      this.#ledger = await this.#options.traffic.judge();
    } catch (error) {
      this.#record("inconclusive", `the writes were not compared with the history: ${messageOfAppError(error)}`);
      return;
    }
    const { findings } = this.#ledger;
    for (const { rule, message } of findings.slice(0, findingsShownMax)) this.#record("failed", `${rule}: ${message}`);
    if (findings.length > findingsShownMax)
      this.#record("failed", `and ${findings.length - findingsShownMax} more findings`);
  }

  async #wait(check: Check, limit: AbortSignal, everyMs: number): Promise<string | undefined> {
    return await waitFor(check, { signal: AbortSignal.any([limit, this.#options.interrupt]), everyMs });
  }

  #leader(kind: ElectedKind): ClusterProcess {
    return must(leaderAmong(this.#survey, kind), "a healthy control plane has its leaders");
  }

  /** Records why the drill ends early. A wait that an interrupt has cut short says nothing about the cluster. */
  #giveUp(text: string, setback: Setback = this.#steps.length === 0 ? "refused" : "inconclusive"): false {
    return this.#options.interrupt.aborted
      ? this.#record("interrupted", "stopped by a signal")
      : this.#record(setback, text);
  }

  /** Returns false, for the callers that stop there. */
  #record(setback: Setback, text: string): false {
    this.#problems.push({ setback, text });
    return false;
  }
}
