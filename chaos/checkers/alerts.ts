// The cluster tells its owner of each fault of a machine: an alert arrives soon, and an incident has the fault's machine, start and
// end. A run without a fault has neither. All times are Unix milliseconds.
import type { Incident } from "@keelson/findings/problems";
import type { Violation } from "../contract.ts";

const firstAlertMsMax = 15_000;
const datingMsMax = 5_000;

/** A time at which a machine was back. It began with its store member or its kubelet, and ended with its last process. */
export type Comeback = { readonly fromMs: number; readonly toMs: number };

export type InjectedFault = {
  readonly label: string;
  readonly machines: readonly string[];
  readonly atMs: number;
  /** When some control plane could first have sent an alert. It is later than `atMs` if all of them were off. */
  readonly noticeableMs: number;
  /** Several if the machine came back before the fault was healed, and again afterwards. */
  readonly comebacks: readonly Comeback[];
};

/** An alert as Alertmanager first had it. */
export type SeenAlert = {
  readonly check: string;
  readonly object: string;
  readonly atMs: number;
  readonly summary: string;
};

export type AlertRecord = {
  readonly faults: readonly InjectedFault[];
  /** Whether the run has disturbed the cluster at all, also in ways that need no alert. */
  readonly isCalm: boolean;
  readonly alerts: readonly SeenAlert[];
  /** The summaries of those that had not ended long after the run. */
  readonly left: readonly string[];
  readonly incidents: readonly Incident[];
};

/** How long the first alert took, and how far off the incident's times were. */
export type Timing = {
  readonly label: string;
  readonly alertMs: number;
  readonly startMs: number;
  readonly endMs: number;
};

export function judgeAlerts(record: AlertRecord): { violations: readonly Violation[]; timings: readonly Timing[] } {
  const { faults, isCalm, alerts, left, incidents } = record;
  const judged = faults.map((fault) => judgeFault(fault, record));
  const texts = [
    ...judged.flatMap(({ texts: own }) => own),
    ...left.map((summary) => `an alert is left: ${summary}`),
    ...(isCalm ? alerts.map(({ summary }) => `an alert without a fault: ${summary}`) : []),
    ...(isCalm ? incidents.map(({ title }) => `an incident without a fault: ${title}`) : []),
  ];
  return {
    violations: texts.map((text) => ({ checker: "alerts", text })),
    timings: judged.map(({ timing }) => timing),
  };
}

function judgeFault(
  fault: InjectedFault,
  { alerts, incidents }: AlertRecord,
): { texts: readonly string[]; timing: Timing } {
  const { label, machines, atMs, noticeableMs, comebacks } = fault;
  const own = alerts.filter(
    (alert) => alert.atMs >= atMs && (machines.includes(alert.object) || alert.check === "Quorum"),
  );
  const alertMs = Math.min(...own.map((alert) => alert.atMs - noticeableMs));
  const named = incidents.filter((incident) => incident.machines.some((name) => machines.includes(name)));
  const [incident] = named.toSorted((a, b) => Math.abs(a.startMs - atMs) - Math.abs(b.startMs - atMs));
  const startMs = Math.abs((incident?.startMs ?? Infinity) - atMs);
  const ended = incident?.endMs ?? Infinity;
  const endMs = Math.min(...comebacks.map(({ fromMs, toMs }) => Math.max(0, fromMs - ended, ended - toMs)));
  const twins = named.filter((other) => other !== incident && Math.abs(other.startMs - atMs) <= datingMsMax);
  const seconds = (ms: number): string => `${(ms / 1_000).toFixed(1)} s`;
  const texts = [
    ...(alertMs <= firstAlertMsMax
      ? []
      : [own.length === 0 ? "no alert" : `the first alert came after ${seconds(alertMs)}`]),
    ...(incident === undefined ? ["no incident names its machine"] : []),
    ...(incident !== undefined && startMs > datingMsMax ? [`its incident's start is off by ${seconds(startMs)}`] : []),
    ...(incident !== undefined && endMs > datingMsMax ? [`its incident's end is off by ${seconds(endMs)}`] : []),
    ...twins.map(({ title }) => `it has a second incident: ${title}`),
  ];
  return { texts: texts.map((text) => `${label}: ${text}`), timing: { label, alertMs, startMs, endMs } };
}
