// What the tracker of problems needs to know of each machine, from the Nodes. Pure.
import { fenceAnnotations, fenceOf, type Node, unreachableConditionOf } from "@keelson/api";
import type { MachineFacts } from "@keelson/findings/problems";
import { readyCondition } from "../api/nodes.ts";
import { clusterStatusOf } from "../status/cluster-status.ts";
import { reportAnnotation, stoppedReport } from "../status/machine-report.ts";
import { nodeMonitorGraceMs, suspicionMs } from "./limits.ts";

const keptConditions: ReadonlySet<string | undefined> = new Set(["Ready", "Unreachable"]);

/** The parts of a Node that `machineFactsOf` reads. A heartbeat changes none of them. */
export function slimNode({ metadata, status }: Node): Node {
  const { name = "", labels = {}, annotations = {} } = metadata;
  const kept = Object.entries(annotations).filter(
    ([key]) => key === reportAnnotation || key === fenceAnnotations.fence,
  );
  const conditions = (status?.conditions ?? [])
    .filter(({ type }) => keptConditions.has(type))
    .map(({ lastHeartbeatTime: _heartbeat, message: _message, ...condition }) => condition);
  return { metadata: { name, labels, annotations: Object.fromEntries(kept) }, status: { conditions } };
}

/** The store-only machines are among them. */
export function machineFactsOf(nodes: readonly Node[], nowMs: number): readonly MachineFacts[] {
  const byName = new Map(nodes.map((node) => [node.metadata.name, node]));
  const { machines } = clusterStatusOf({ server: "", nodes, unreachable: new Set(), hasQuorum: true });
  return machines.map(({ name, role, report, notReady, problems = [] }) => {
    const node = role === "store" ? undefined : byName.get(name);
    return {
      name,
      isWorker: role === "worker",
      state: node === undefined ? "ready" : stateOf(node),
      lastedMs: node && lastedMsOf(node, nowMs),
      unnoticedMs: node !== undefined && unreachableConditionOf(node) === undefined ? nodeMonitorGraceMs : 0,
      isFenced: node !== undefined && fenceOf(node)?.phase === "fenced",
      report: report === "current" ? { notReady, problems } : undefined,
    };
  });
}

/** A Node that has never had a Ready condition is just joining. */
function stateOf(node: Node): MachineFacts["state"] {
  if (node.metadata.annotations?.[reportAnnotation] === stoppedReport) return "stopped";
  const status = readyCondition(node)?.status;
  return status === "True" ? "ready" : status === "Unknown" ? "silent" : "unready";
}

function lastedMsOf(node: Node, nowMs: number): number | undefined {
  const ready = readyCondition(node);
  if (ready === undefined || ready.status === "True") return undefined;
  const unreachable = unreachableConditionOf(node);
  const sinceMs = Date.parse((unreachable ?? ready).lastTransitionTime ?? "");
  if (Number.isNaN(sinceMs)) return undefined;
  return Math.max(0, nowMs - sinceMs) + (unreachable === undefined ? 0 : suspicionMs);
}
