// The agent task that publishes this machine's report when it differs: on its Node, with the node's own credentials, or in the
// store if it has no Node.
import { existsSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { productVersion } from "@keelson/adapters/node";
import { type Node, resources } from "@keelson/api";
import { AppError, messageOf } from "@keelson/base";
import { hasStoreMember } from "@keelson/lifecycle";
import { textOf } from "@keelson/pki";
import { apiOf } from "../api/api-access.ts";
import { floatingIpStateOf } from "../host/floating-ip-state.ts";
import { machinePki } from "../pki/shared-keys.ts";
import { OwnMember } from "../store/own-member.ts";
import { isCallFailure } from "../store/store-access.ts";
import { writeOwnEntry } from "../store/store-machines.ts";
import type { AgentContext, RunningTask } from "../task.ts";
import { encodeReport, notReadyOf, reportAnnotation, stoppedReport } from "./machine-report.ts";
import { askMember, ReportRelay } from "./store-reports.ts";

const checkEveryMs = 2_000;
/** While this machine cannot reach a node, since only its report can tell when that has ended. */
const recheckEveryMs = 500;
/** Warnings are costly to collect, and the Node may have been deleted and registered again. */
const resyncEveryMs = 30_000;
const apiTimeoutMs = 5_000;
/** The API may be gone already, and the machine must still stop promptly. */
const finalReportTimeoutMs = 500;

type PublishOptions = { readonly timeoutMs: number; readonly signal?: AbortSignal };

/** False where it is too early, or the receiver is down. */
type Publish = (text: string, options: PublishOptions) => Promise<boolean>;

export function publishMachineReport(context: AgentContext): RunningTask {
  const { files, settings, supervisor, describe, problems } = context;
  const { role, address } = settings;
  const member = hasStoreMember(settings) ? new OwnMember(files, address) : undefined;
  const relay = role === "control-plane" && member !== undefined ? new ReportRelay(files, member) : undefined;
  const publish: Publish =
    role === "store" && member !== undefined
      ? (text, options) => writeReport(member, text, options)
      : (text, options) => annotate(context, text, options);
  const stopping = new AbortController();
  const { signal } = stopping;
  let published: string | undefined;
  let problem: string | undefined;
  let warnings: readonly string[] = [];
  let resyncAtMs = 0;
  let knownRotation: string | undefined;
  const look = async (): Promise<void> => {
    // The warning about an unfinished CA rotation must end with it, because its advice would start another one.
    const rotation = textOf(machinePki(files).rotationFile);
    if (performance.now() >= resyncAtMs || rotation !== knownRotation) {
      knownRotation = rotation;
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
      floatingIp: floatingIpStateOf(settings),
      takesOrders: true,
      encryptsSecrets: true,
      ...store,
      ...(await relay?.collect()),
    });
    if (text !== published && (await publish(text, { timeoutMs: apiTimeoutMs, signal }))) published = text;
  };
  const run = async (): Promise<void> => {
    while (!signal.aborted) {
      problem = await look().then(
        () => undefined,
        (error: unknown) => (isOutage(error) ? undefined : `cannot publish this machine's report: ${messageOf(error)}`),
      );
      const missesNode = problems().some(({ nodes }) => nodes !== undefined);
      await sleep(missesNode ? recheckEveryMs : checkEveryMs, undefined, { signal }).catch(() => undefined);
    }
    member?.close();
    relay?.close();
  };
  void run();
  return {
    warnings: () => (problem === undefined ? [] : [problem]),
    stop: async () => {
      stopping.abort();
      await publish(stoppedReport, { timeoutMs: finalReportTimeoutMs }).catch(() => undefined);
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
  { timeoutMs, signal }: PublishOptions,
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

async function writeReport(member: OwnMember, text: string, { timeoutMs, signal }: PublishOptions): Promise<boolean> {
  if (signal?.aborted === true) return false;
  try {
    await member.call((channel) => writeOwnEntry(channel, { entry: "report", value: text, timeoutMs }));
    return true;
  } catch (error) {
    if (!isCallFailure(error)) throw error;
    return false;
  }
}
