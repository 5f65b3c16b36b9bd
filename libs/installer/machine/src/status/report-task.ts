// The agent task that publishes this machine's report on its Node, with the node's own credentials and only when it differs.
import { existsSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { productVersion } from "@keelson/adapters/node";
import { type Node, resources } from "@keelson/api";
import { AppError, messageOf } from "@keelson/base";
import { etcdserverpb } from "@keelson/wire";
import { apiOf } from "../api/api-access.ts";
import { OwnMember } from "../store/own-member.ts";
import type { AgentContext, RunningTask } from "../task.ts";
import { encodeReport, notReadyOf, reportAnnotation, stoppedReport, type StoreReport } from "./machine-report.ts";

const checkEveryMs = 2_000;
/** Warnings are costly to collect, and the Node may have been deleted and registered again. */
const resyncEveryMs = 30_000;
const apiTimeoutMs = 5_000;
/** The API may be gone already, and the machine must still stop promptly. */
const finalReportTimeoutMs = 500;
const storeCall = { timeoutMs: 10_000 } as const;

export function publishMachineReport(context: AgentContext): RunningTask {
  const { files, settings, supervisor, describe, problems } = context;
  const { role, address } = settings;
  const member = role === "control-plane" ? new OwnMember(files, address) : undefined;
  const stopping = new AbortController();
  const { signal } = stopping;
  let published: string | undefined;
  let problem: string | undefined;
  let warnings: readonly string[] = [];
  let resyncAtMs = 0;
  const look = async (): Promise<void> => {
    if (performance.now() >= resyncAtMs) {
      resyncAtMs = performance.now() + resyncEveryMs;
      published = undefined;
      warnings = (await describe()).warnings.filter((text) => text !== problem);
    }
    const store = member === undefined ? {} : { store: await askMember(member) };
    const text = encodeReport({
      role,
      address,
      version: productVersion,
      notReady: notReadyOf(supervisor.states()),
      warnings,
      problems: problems(),
      ...store,
    });
    if (text !== published && (await annotate(context, text, { timeoutMs: apiTimeoutMs, signal }))) published = text;
  };
  const run = async (): Promise<void> => {
    while (!signal.aborted) {
      problem = await look().then(
        () => undefined,
        (error: unknown) => (isOutage(error) ? undefined : `cannot publish this machine's report: ${messageOf(error)}`),
      );
      await sleep(checkEveryMs, undefined, { signal }).catch(() => undefined);
    }
    member?.close();
  };
  void run();
  return {
    warnings: () => (problem === undefined ? [] : [problem]),
    stop: async () => {
      stopping.abort();
      await annotate(context, stoppedReport, { timeoutMs: finalReportTimeoutMs }).catch(() => undefined);
    },
  };
}

/** It shows elsewhere in `keelson status`. */
function isOutage(error: unknown): boolean {
  return error instanceof AppError && error.code.startsWith("api.");
}

/** False where it is too early: the node has no credentials or no Node yet, or the API server is starting. */
async function annotate(
  { files, settings: { name } }: AgentContext,
  text: string,
  { timeoutMs, signal }: { readonly timeoutMs: number; readonly signal?: AbortSignal },
): Promise<boolean> {
  if (!existsSync(files.kubeconfig("kubelet"))) return false;
  const client = apiOf(files.kubeconfig("kubelet"));
  try {
    const node = await client.get<Node>(resources.nodes, name, { timeoutMs });
    if (!node.ok || signal?.aborted === true) return false;
    if (node.object.metadata.annotations?.[reportAnnotation] === text) return true;
    const patch = { metadata: { annotations: { [reportAnnotation]: text } } };
    const patched = await client.patch<Node>(resources.nodes, name, patch, { type: "merge", timeoutMs });
    if (!patched.ok && patched.status.code < 500) throw new AppError("machine.refused", patched.status.message);
    return patched.ok;
  } finally {
    client.close();
  }
}

async function askMember(member: OwnMember): Promise<StoreReport> {
  try {
    return await member.call(async (channel) => {
      const { header, leader, isLearner } = await channel.unary(etcdserverpb.Maintenance.Status, {}, storeCall);
      const { members } = await channel.unary(etcdserverpb.Cluster.MemberList, {}, storeCall);
      const voters = members.flatMap((one) => (one.isLearner ? [] : one.name)).toSorted();
      if (leader === 0n) return { role: "no-leader", voters };
      return { role: isLearner ? "learner" : leader === header?.memberId ? "leader" : "follower", voters };
    });
  } catch {
    return { role: "down", voters: [] };
  }
}
