// The text of `keelson status` for all machines of a cluster. Nodes write the reports, so every string is made printable first.
import type { ClusterStatus, MachineStatus, Problem, QuorumStatus } from "@keelson/machine";
import { table } from "./render.ts";
import type { StatusProblems } from "./status-problems.ts";

const missingReports: Readonly<Record<Exclude<MachineStatus["report"], "current">, string>> = {
  silent: "not reporting: the machine does not answer",
  stopped: "not reporting: its service was stopped",
  none: "no report: just starting, or not a Keelson machine",
  unreadable: "no report: this release cannot read it",
};

export function machinesTable({ machines, store, floatingIp }: ClusterStatus): string {
  const rows = machines.map((machine) =>
    [
      machine.name,
      machine.role,
      machine.address,
      machine.version,
      machine.node,
      machine.storeRole,
      processesOf(machine),
    ].map((cell = "-") => printable(cell)),
  );
  const warnings = machines.flatMap(({ name, warnings: texts }) => texts.map((text) => `warning: ${name}: ${text}`));
  const head = ["NAME", "ROLE", "ADDRESS", "VERSION", "NODE", "STORE", "PROCESSES"];
  const problems = machines.flatMap(({ name, report, problems: own = [] }) =>
    problemLines(own, `${name}${report === "silent" ? " (last report)" : ""}: `),
  );
  const holder = floatingIp ? [`floating IP ${floatingIp.address}: held by ${floatingIp.holder ?? "no machine"}`] : [];
  return [table([head, ...rows]), "", ...[quorumLine(store), ...holder, ...warnings].map(printable), ...problems].join(
    "\n",
  );
}

/** A remedy is indented, so that none of its lines can pass for a row or another problem. */
export function problemLines(problems: readonly Problem[], prefix = ""): readonly string[] {
  return problems
    .flatMap(({ message, remedy }) => [
      `problem: ${prefix}${message}`,
      ...remedy.split("\n").map((line) => `  ${line}`),
    ])
    .map(printable);
}

/** The problems, and what keeps an empty list of them from being an all-clear. */
export function verdictLines({ problems, suspected, unknown }: StatusProblems): readonly string[] {
  const doubts = [...suspected.map((text) => `suspected: ${text}`), ...unknown.map((text) => `not known: ${text}`)];
  return [...problemLines(problems), ...doubts.map(printable)];
}

/** JSON leaves C1 controls and bidirectional overrides as they are; escaped, they parse to the same value. */
export function statusJson(status: object): string {
  return JSON.stringify(status, null, 2).split("\n").map(printable).join("\n");
}

function processesOf({ report, notReady }: MachineStatus): string {
  if (report !== "current") return missingReports[report];
  return notReady.length === 0 ? "all ready" : `not ready: ${notReady.join(", ")}`;
}

function quorumLine({ hasQuorum, voters, up, unknown, leader }: QuorumStatus): string {
  if (!hasQuorum)
    return "store: NO QUORUM, or this API server is cut off from it; the table shows the last known state";
  if (voters.length === 0) return "store: has quorum; no node is a control plane, so its members are not known";
  const quorum = Math.floor(voters.length / 2) + 1;
  const down = voters.filter((name) => !up.includes(name) && !unknown.includes(name));
  const spare = up.length - quorum;
  const tolerance =
    spare > 0 ? `tolerates ${spare} more ${spare === 1 ? "failure" : "failures"}` : "tolerates no further failure";
  return [
    `store: has quorum (${quorum} of ${voters.length} needed), ${up.length} up`,
    ...(leader === undefined ? [] : [`leader ${leader}`]),
    ...(down.length === 0 ? [] : [`down: ${down.join(", ")}`]),
    unknown.length === 0 ? tolerance : `no report from: ${unknown.join(", ")}`,
  ].join("; ");
}

/** Control and formatting characters become `\uXXXX`. */
function printable(text: string): string {
  const escape = (unit: string): string => `\\u${unit.charCodeAt(0).toString(16).padStart(4, "0")}`;
  return text.replaceAll(/[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/gu, (character) => character.split("").map(escape).join(""));
}
