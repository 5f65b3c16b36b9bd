// Human-readable output: the summary after a start and the status table.
import { resolve } from "node:path";
import { type ClusterReport, type ProcessReport, sourceEnding, usualDataDir } from "@keelson/supervisor";
import { alignColumns } from "./columns.ts";

/** Printed when a whole cluster is ready. */
export function clusterWelcome(report: ClusterReport, tookMs: number, last: string): string {
  const warnings = report.warnings.map((warning) => `warning: ${warning}\n`).join("");
  return `${warnings}The cluster is ready (${(tookMs / 1000).toFixed(1)} s, ${report.processes.length} processes).

  kubeconfig  ${report.kubeconfig}
  API server  ${report.server}${report.dashboard === undefined ? "" : `\n  dashboard   ${report.dashboard}`}

To try in another terminal:
  export KUBECONFIG=${report.kubeconfig}
${firstDeployment(report)}
  ${commandFor("status", report)}${firstFault(report)}

${last}
`;
}

/** The same for the systemd journal: one line, and warnings with their syslog priority. */
export function journalWelcome(report: ClusterReport, tookMs: number): string {
  const warnings = report.warnings.map((warning) => `<4>${warning}\n`).join("");
  const kubeconfig = report.kubeconfig === undefined ? "" : `; kubeconfig ${report.kubeconfig}`;
  return `${warnings}ready after ${(tookMs / 1000).toFixed(1)} s, ${report.processes.length} processes${kubeconfig}\n`;
}

/** A command line that the user can paste to run `words` against this cluster. */
export function commandFor(words: string, { dataDir }: Pick<ClusterReport, "dataDir">): string {
  const program = sourceEnding === ".ts" ? "npx keelson" : "keelson";
  return `${program} ${words}${dataDir === resolve(usualDataDir) ? "" : ` --data-dir ${dataDir}`}`;
}

/** A store of fewer than three members has no quorum without its leader. */
function firstFault(report: ClusterReport): string {
  if (report.store.endpoints.length < 3) return "";
  return `\n  ${commandFor(`kill ${leaderName(report)}`, report)}     # the store's leader: kubectl keeps working`;
}

/** With real containers the example includes a request; nodePort 30080 is free in a new cluster. */
function firstDeployment({ sample, nodes }: ClusterReport): string {
  const image = sample?.image ?? "nginx";
  const deploy = `  kubectl create deployment web --image=${image} --replicas=3 && kubectl rollout status deployment/web`;
  const address = nodes.find((node) => node.address !== undefined)?.address;
  if (sample === undefined || address === undefined) return deploy;
  return `${deploy}
  kubectl create service nodeport web --tcp=80:${sample.port} --node-port=30080 && curl http://${address}:30080`;
}

/** Printed when `keelson store up` is ready. */
export function storeReport(report: ClusterReport, tookMs: number, last: string): string {
  const endpoints = report.store.endpoints.join(",");
  const tls =
    report.store.ca === undefined
      ? ""
      : ` --cacert ${report.store.ca} --cert ${report.store.cert} --key ${report.store.key}`;
  return `The store is ready (${(tookMs / 1000).toFixed(1)} s, ${report.members.length} members).

  etcdctl --endpoints ${endpoints}${tls} endpoint status -w table

${last}
`;
}

/** The table of `keelson status`. */
export function statusTable(report: ClusterReport): string {
  const rows = report.processes.map((process) => [
    process.name,
    stateOf(process),
    process.role === "" ? "-" : process.role,
    process.pid === undefined ? "-" : String(process.pid),
    String(process.restarts),
    process.revision === undefined ? "-" : String(process.revision),
    process.address,
  ]);
  const warnings = report.warnings.map((warning) => `\nwarning: ${warning}`).join("");
  const backup = report.backup === undefined ? "" : `\ncontinuous backup to ${report.backup}`;
  const holder = report.floatingIp?.isHeld === true ? "held by this machine" : "not here; see keelson status --all";
  const floatingIp = report.floatingIp === undefined ? "" : `\nfloating IP ${report.floatingIp.address}: ${holder}`;
  const replica = report.processes.find(({ role }) => role === "replica");
  const lag = replica === undefined ? "" : `\nlag of this standby: ${lagText(replica.lagMs)}`;
  return `${table([["NAME", "STATE", "ROLE", "PID", "RESTARTS", "REVISION", "ADDRESS"], ...rows])}${lag}${floatingIp}${backup}${warnings}`;
}

/** A replica's lag, rounded up because it is an upper bound. */
export function lagText(lagMs: number | undefined): string {
  return lagMs === undefined ? "unknown: it has not caught up yet" : `${(Math.ceil(lagMs / 100) / 10).toFixed(1)} s`;
}

/** Columns as wide as their widest cell, `gap` apart; the first row is the header. */
export function table(rows: readonly (readonly string[])[], gap = 2): string {
  const { lines } = alignColumns(rows, { widthOf: (cell) => cell.length, gap, columns: rows[0]?.length ?? 0 });
  return lines.map((line) => line.join("").trimEnd()).join("\n");
}

function stateOf(process: ProcessReport): string {
  if (process.paused) return "paused";
  if (process.ready) return "ready";
  if (process.alive) return "starting";
  return process.stopped ? "stopped" : `down: ${process.lastExit ?? ""}`;
}

function leaderName(report: ClusterReport): string {
  return report.processes.find((process) => process.kind === "store" && process.role === "leader")?.name ?? "store-1";
}
