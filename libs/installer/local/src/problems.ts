// The problems of a local cluster. Its supervisor knows every process, so it needs neither the store nor the API to find them.
import { existsSync } from "node:fs";
import { join } from "node:path";
import { createNodeHttpClient } from "@keelson/adapters/http";
import { createNodeClock, tryReadText } from "@keelson/adapters/node";
import { tryParseJson } from "@keelson/base";
import { logFile, memberProblems, type NotificationSettings, ProblemTracker } from "@keelson/components/problems";
import {
  type Condition,
  holdMs,
  storeConditions,
  type StoreRemedies,
  type VoterState,
} from "@keelson/findings/problems";
import { type Layout, logPlace, type ProcessState, type Supervisor } from "@keelson/supervisor";
import { writeSettingsFile } from "./settings-file.ts";

/** A problem of the whole cluster that another of the supervisor's tasks has found. */
type Found = Pick<Condition, "check" | "message" | "remedy">;

/** Until its processes were all ready once, a cluster is starting. After this long, it has a problem all the same. */
const startMsMax = 120_000;

const remedies: StoreRemedies = {
  machineDown: startRemedy,
  memberDown: startRemedy,
  quorum: "Bring the other members back with keelson start or keelson resume. keelson status shows their states.",
  twoVoters: "Create the cluster with three members.",
};

/** Runs until it is stopped. */
export function trackLocalProblems(
  layout: Layout,
  supervisor: Supervisor,
  found: () => readonly Found[],
): ProblemTracker {
  const startedMs = performance.now();
  const upAtMs = new Map<string, number>();
  let hasStarted = false;
  return new ProblemTracker({
    ...logFile(layout.data("problems.json")),
    clock: createNodeClock(),
    http: createNodeHttpClient(),
    observer: "the supervisor",
    settings: () => readLocalNotifications(layout.dataDir),
    observe: () => {
      const states = supervisor.states();
      const nowMs = performance.now();
      hasStarted ||= states.every(({ ready, stopped, paused }) => ready || stopped || paused);
      if (!hasStarted && nowMs - startedMs < startMsMax) return undefined;
      const members = states.filter(({ kind }) => kind === "store");
      const voters = members.map((member): VoterState => {
        const state = voterStateOf(member, members);
        if (state === "up") upAtMs.set(member.name, nowMs);
        return { name: member.name, state, downMs: nowMs - (upAtMs.get(member.name) ?? nowMs) };
      });
      const conditions = [
        ...storeConditions({ observer: undefined, voters, downMachines: new Set(), remedies }),
        ...members.flatMap((member) =>
          memberProblems(member, layout.data(member.name), Date.now()).map((problem) => ofProcess(member, problem)),
        ),
        ...processConditions(states),
        ...found().map((problem) => ({ ...problem, object: "", machines: [], holdMs: 0 })),
      ];
      const hasQuorum = voters.some(({ state }) => state === "up");
      return { conditions, isUnseen: ({ check }) => !hasQuorum && check !== "ProcessDown", unknown: [] };
    },
  });
}

function voterStateOf(member: ProcessState, members: readonly ProcessState[]): VoterState["state"] {
  const isRunning = ({ alive, paused }: ProcessState): boolean => alive && !paused;
  if (!isRunning(member)) return "absent";
  const running = members.filter(isRunning);
  if (running.length <= members.length / 2 || !running.some(({ ready }) => ready)) return "leaderless";
  return member.ready ? "up" : "stalled";
}

/** A node whose processes are all stopped was switched off. */
function processConditions(states: readonly ProcessState[]): readonly Condition[] {
  const nodes = Map.groupBy(states, ({ node }) => node);
  const off = [...nodes].flatMap(([node, own]) =>
    node !== undefined && own.every(({ stopped }) => stopped) ? node : [],
  );
  const ofNodes = off.map((node) => ({
    check: "MachineDown",
    object: node,
    message: `the node ${node} is off`,
    remedy: `Start it:\n    keelson node start ${node}`,
    machines: [node],
    holdMs: holdMs.haltedProcess,
  }));
  const ofProcesses = states.flatMap((state) => {
    const { name, kind, node, ready, paused, stopped, crashLoop } = state;
    const logRemedy = `Its log has the cause (${logPlace(state)}).`;
    if (crashLoop !== undefined)
      return ofProcess(state, { check: "CrashLoop", message: `keeps exiting (${crashLoop})`, remedy: logRemedy });
    if (kind === "store" || off.includes(node ?? "") || (ready && !paused)) return [];
    const isHalted = paused || stopped;
    const how = paused ? "paused" : stopped ? "stopped" : "not ready";
    const problem = { check: "ProcessDown", message: `is ${how}`, remedy: isHalted ? startRemedy(name) : logRemedy };
    return { ...ofProcess(state, problem), holdMs: isHalted ? holdMs.haltedProcess : holdMs.unreadyProcess };
  });
  return [...ofNodes, ...ofProcesses];
}

function ofProcess({ name, node }: ProcessState, { check, message, remedy }: Found): Condition {
  const text = `${name}${check === "CrashLoop" || check === "ProcessDown" ? "" : ":"} ${message}`;
  return { check, object: name, message: text, remedy, machines: [node ?? name], holdMs: 0 };
}

function startRemedy(name: string): string {
  return `If it was stopped or paused, run keelson start ${name} or keelson resume ${name}. Otherwise its log has the cause.`;
}

/** The file is only its owner's, like the cluster's keys. One that is not JSON counts as none. */
export function readLocalNotifications(dataDir: string): NotificationSettings | undefined {
  const file = settingsFile(dataDir);
  return existsSync(file) ? (tryParseJson(tryReadText(file) ?? "") as NotificationSettings | undefined) : undefined;
}

/** Undefined turns notifications off. */
export function writeLocalNotifications(dataDir: string, settings: NotificationSettings | undefined): void {
  writeSettingsFile(settingsFile(dataDir), settings);
}

function settingsFile(dataDir: string): string {
  return join(dataDir, "notifications.json");
}
