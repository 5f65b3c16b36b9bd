// Has a cluster of machines send its problems to a real Alertmanager during one run, and collects what `checkers/alerts.ts` judges.
// It learns when a machine is back from the machine's own disk, and not from the cluster.
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { tryReadText } from "@keelson/adapters/node";
import { AppError, tryParseJson } from "@keelson/base";
import type { Incident } from "@keelson/findings/problems";
import { isAlive } from "@keelson/supervisor";
import { onPath, type Ran } from "../../test/e2e/local-cluster.ts";
import { type Alertmanager, alertmanagerProgram, startAlertmanager } from "../../test/fixtures/alertmanager.ts";
import { outputOf } from "../../test/fixtures/machines/lab.ts";
import { labId } from "../../test/fixtures/machines/real-machines.ts";
import { becomes } from "../becomes.ts";
import { type Comeback, type InjectedFault, judgeAlerts, type SeenAlert } from "../checkers/alerts.ts";
import type { Mark, Violation } from "../contract.ts";

/** On the machines' router. */
const alertmanagerAddress = "172.30.0.1:9093";
const sampleEveryMs = 250;
const samplesPerPoll = 4;
/** An alert that arrives after its problem has ended stays for 45 s, and some checks run only once a minute. */
const quietLimitMs = 150_000;

export type WatchedLab = {
  /** It has a folder for each machine. */
  readonly folder: string;
  readonly machines: readonly string[];
  /** Runs on a control plane that is up at the start and at the end. */
  readonly keelson: (...words: readonly string[]) => Promise<Ran>;
  readonly say: (line: string) => void;
};

/** `gone`: it has no disk. `off`: no agent runs. `starting`: one does. `serving`: its store member, or else its kubelet, is ready. */
type State = "gone" | "off" | "starting" | "serving" | "ready";
type Change = { readonly atMs: number; readonly state: State };

export class AlertWatch {
  readonly #lab: WatchedLab;
  readonly #alertmanager: Alertmanager;
  readonly #startedMs = Date.now();
  readonly #changes = new Map<string, Change[]>();
  readonly #alerts = new Map<string, SeenAlert>();
  readonly #watching: Promise<void>;
  #isStopped = false;

  private constructor(lab: WatchedLab, alertmanager: Alertmanager) {
    this.#lab = lab;
    this.#alertmanager = alertmanager;
    this.#watching = this.#watch();
  }

  /** Waits until the cluster has no problem. Throws AppError `chaos.tool-missing` without Alertmanager. */
  static async start(lab: WatchedLab): Promise<AlertWatch> {
    if (!onPath(alertmanagerProgram))
      throw new AppError("chaos.tool-missing", `${alertmanagerProgram} is not installed`);
    const isWell = async (): Promise<boolean> => (await lab.keelson("status", "--check")).code === 0;
    if (!(await becomes(isWell, quietLimitMs)))
      throw new Error(`the cluster has a problem before any fault:\n${(await lab.keelson("status")).out}`);
    const enter = ["nsenter", `--net=/run/netns/keelson-${labId(lab.folder)}`, "--"];
    const alertmanager = await startAlertmanager(alertmanagerAddress, enter);
    outputOf(await lab.keelson("notify", "--alertmanager", alertmanager.url), ["notify"]);
    return new AlertWatch(lab, alertmanager);
  }

  /** Call when all is healed. A fault needs an alert if its label names its machines, or "everything", and `isAlerted` agrees. */
  async judge(
    marks: readonly Mark[],
    isAlerted: (label: string) => boolean = () => true,
  ): Promise<readonly Violation[]> {
    const { keelson, say } = this.#lab;
    const isQuiet = async (): Promise<boolean> =>
      this.#lab.machines.every((name) => this.#changesOf(name).at(-1)?.state === "ready") &&
      (await this.#alertmanager.alerts()).length === 0 &&
      (await keelson("status", "--check")).code === 0;
    await becomes(isQuiet, quietLimitMs);
    const left = (await this.#alertmanager.alerts()).map(({ annotations }) => annotations["summary"] ?? "");
    const since = ["incidents", "--since", new Date(this.#startedMs).toISOString()];
    const { incidents } = JSON.parse(outputOf(await keelson(...since, "--json"), since)) as { incidents: Incident[] };
    const timed = marks.map((mark) => ({ ...mark, atMs: performance.timeOrigin + mark.atMs }));
    const injected = timed.filter(({ kind }) => kind === "fault");
    const faults = injected
      .filter(({ label }) => isAlerted(label) && this.#machinesIn(label).length > 0)
      .map((mark) => this.#faultOf(mark, timed));
    const alerts = [...this.#alerts.values()];
    const { violations, timings } = judgeAlerts({ faults, isCalm: injected.length === 0, alerts, left, incidents });
    const seconds = (ms: number): string => `${(ms / 1_000).toFixed(1)} s`;
    for (const { label, alertMs, startMs, endMs } of timings)
      say(
        `          ${label}: alert after ${seconds(alertMs)}, start off by ${seconds(startMs)}, end by ${seconds(endMs)}`,
      );
    say((await keelson(...since)).out);
    return violations;
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#watching;
    await this.#alertmanager.stop();
  }

  #machinesIn(label: string): readonly string[] {
    const words = label.split(/[^\w-]+/);
    return this.#lab.machines.filter((name) => words.includes(name) || words.includes("everything"));
  }

  #faultOf({ label, atMs }: Mark, marks: readonly Mark[]): InjectedFault {
    const machines = this.#machinesIn(label);
    const heals = marks.filter((mark) => mark.kind === "heal" && mark.atMs > atMs);
    // Where faults overlap, the label says which one a heal ends.
    const next = marks.find((mark) => mark.atMs > atMs && (mark.kind === "fault" || mark.kind === "heal"));
    const named = heals.find((mark) => this.#machinesIn(mark.label).some((name) => machines.includes(name)));
    const isUnnamedHeal = next?.kind === "heal" && this.#machinesIn(next.label).length === 0;
    const healedMs = (isUnnamedHeal ? next : (named ?? heals[0]))?.atMs ?? atMs;
    const each = machines.map((name) => this.#comebacksOf(name, { atMs, healedMs }));
    const together = {
      fromMs: Math.min(heals[0]?.atMs ?? atMs, ...each.flat().map(({ fromMs }) => fromMs)),
      toMs: Math.max(...each.flat().map(({ toMs }) => toMs)),
    };
    const controlPlanes = this.#lab.machines.filter((name) => name.startsWith("cp-"));
    const boots = controlPlanes.map((name) =>
      this.#changesOf(name).find((one) => one.atMs > healedMs && one.state !== "off"),
    );
    const wereAllOff = controlPlanes.every((name) => machines.includes(name));
    const noticeableMs = wereAllOff ? Math.min(...boots.map((boot) => boot?.atMs ?? Infinity)) : atMs;
    return { label, machines, atMs, noticeableMs, comebacks: machines.length === 1 ? each.flat() : [together] };
  }

  /** A machine whose processes never noticed the fault is back when that is healed. One that was lost may end as a removal. */
  #comebacksOf(name: string, { atMs, healedMs }: Readonly<Record<"atMs" | "healedMs", number>>): readonly Comeback[] {
    const all = this.#changesOf(name);
    const wasReady = all.findLast((change) => change.atMs <= healedMs)?.state === "ready";
    const lastMs = all.find((change) => change.atMs > healedMs && change.state === "ready")?.atMs ?? Infinity;
    const changes = all.filter((change) => change.atMs > atMs && change.atMs <= lastMs);
    const wasLost = changes.some(({ state }) => state === "gone");
    const comebacks = changes.flatMap(({ state, atMs: toMs }, index) => {
      if (state !== "ready") return [];
      const before = changes[index - 1];
      return { fromMs: wasLost ? healedMs : before?.state === "serving" ? before.atMs : toMs, toMs };
    });
    return wasReady ? [...comebacks, { fromMs: healedMs, toMs: healedMs }] : comebacks;
  }

  #changesOf(name: string): readonly Change[] {
    return this.#changes.get(name) ?? [];
  }

  async #watch(): Promise<void> {
    let polling: Promise<void> | undefined;
    for (let sample = 0; !this.#isStopped; sample++) {
      for (const name of this.#lab.machines) {
        const state = stateAt(join(this.#lab.folder, name));
        const changes = this.#changesOf(name);
        if (changes.at(-1)?.state !== state) this.#changes.set(name, [...changes, { atMs: Date.now(), state }]);
      }
      if (sample % samplesPerPoll === 0) polling ??= this.#poll().finally(() => (polling = undefined));
      await sleep(sampleEveryMs);
    }
    await polling;
  }

  async #poll(): Promise<void> {
    // The router has no address while all machines are off.
    const alerts = await this.#alertmanager.alerts().catch(() => []);
    for (const { fingerprint, startsAt, updatedAt, labels, annotations } of alerts) {
      const { check = "", object = "" } = labels;
      const seen = { check, object, atMs: Date.parse(updatedAt), summary: annotations["summary"] ?? "" };
      if (!this.#alerts.has(fingerprint + startsAt)) this.#alerts.set(fingerprint + startsAt, seen);
    }
  }
}

type ProcessesFile = {
  readonly supervisor: number;
  readonly processes: readonly { readonly name: string; readonly ready: boolean }[];
};

function stateAt(disk: string): State {
  const file = tryParseJson(tryReadText(join(disk, "var/lib/keelson/run/processes.json"))) as ProcessesFile | undefined;
  if (file === undefined) return "gone";
  const { supervisor, processes } = file;
  if (!isAlive(supervisor)) return "off";
  if (processes.length > 0 && processes.every(({ ready }) => ready)) return "ready";
  const first = processes.find(({ name }) => name === "store") ?? processes.find(({ name }) => name === "kubelet");
  return first?.ready === true ? "serving" : "starting";
}
