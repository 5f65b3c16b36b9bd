// Checks that this release can replace the one that runs on a machine, before anything restarts. What does not answer is not
// checked: an upgrade may be the repair for it.
import { existsSync } from "node:fs";
import { diskSpace } from "@keelson/adapters/store";
import { type Node, resources } from "@keelson/api";
import { AppError, productVersion } from "@keelson/base";
import { dataFormat, noRoomToConvert, roomToConvert } from "@keelson/etcd";
import { hasStoreMember, isEarlierVersion, type MachineSettings } from "@keelson/lifecycle";
import { type RpcChannel, RpcError } from "@keelson/ports";
import { etcdserverpb, storepb } from "@keelson/wire";
import { apiOf, installerKubeconfig } from "../api/api-access.ts";
import type { MachineFiles } from "../files.ts";
import { unselectedReleaseFiles } from "../releases/selection.ts";
import { loadSettings } from "../settings/machine-settings.ts";
import { decodeReport, reportAnnotation } from "../status/machine-report.ts";
import { OwnMember } from "../store/own-member.ts";
import { readStoreMachines } from "../store/store-machines.ts";

/** The first release that can run in one cluster with this one. */
const earliestNeighbour = "0.8.0";
const timeoutMs = 10_000;
const namesShownMax = 5;

type ReportedMachine = { readonly name: string | undefined; readonly report?: string | undefined };

/**
 * For `keelson --version`. The agent of every release runs that in a release which `upgrade --all` has just unpacked, and
 * stops the upgrade if it fails. It is the new release's only say before the first machine restarts.
 */
export async function checkUnpackedRelease(): Promise<void> {
  const files = unselectedReleaseFiles();
  if (files !== undefined) await checkUpgrade(files, { savesBackup: true });
}

/** `savesBackup`: a control plane may save one first. Throws AppError `machine.too-old` or `disk.full`. */
export async function checkUpgrade(files: MachineFiles, { savesBackup = false } = {}): Promise<void> {
  const settings = loadSettings(files.settings);
  const member = hasStoreMember(settings) ? new OwnMember(files, settings.address) : undefined;
  try {
    const storeOnly = await member?.call((channel) => readStoreMachines(channel, true)).catch(unlessDown);
    requireNoOldMachine([...(await visibleNodes(files, settings)), ...(storeOnly ?? [])]);
    const data = await member?.call(describeData).catch(unlessDown);
    if (data === undefined || data.format >= dataFormat) return;
    const backupBytes = savesBackup && settings.role === "control-plane" ? data.usedBytes : 0;
    const neededBytes = roomToConvert(data.usedBytes) + backupBytes;
    const { freeBytes } = diskSpace(files.layout.data("store"));
    if (freeBytes < neededBytes) throw noRoomToConvert(data.format, neededBytes, freeBytes);
  } finally {
    member?.close();
  }
}

/** An agent that has stopped leaves no report. Throws AppError `machine.too-old`. */
export function requireNoOldMachine(machines: readonly ReportedMachine[]): void {
  const old = machines.flatMap(({ name, report = "" }) => {
    // A node can write anything into its report.
    const version = /^\d+\.\d+\.\d+/.exec(decodeReport(report)?.version ?? "")?.[0];
    return version !== undefined && isEarlierVersion(version, earliestNeighbour) ? `${name} runs ${version}` : [];
  });
  if (old.length === 0) return;
  const named = `${old.slice(0, namesShownMax).join(", ")}${old.length > namesShownMax ? ", …" : ""}`;
  const advice = `upgrade all machines to ${earliestNeighbour} first, or stop Keelson on all of them, and start it again with ${productVersion}`;
  throw new AppError("machine.too-old", `a rolling upgrade starts from ${earliestNeighbour}, and ${named}: ${advice}`);
}

/** A control plane sees all Nodes, and any other machine its own. */
async function visibleNodes(files: MachineFiles, settings: MachineSettings): Promise<readonly ReportedMachine[]> {
  if (settings.role === "store") return [];
  const seesAll = settings.role === "control-plane" && settings.isStandby !== true;
  const kubeconfig = seesAll ? installerKubeconfig(files) : files.kubeconfig("kubelet");
  if (!existsSync(kubeconfig)) return [];
  const client = apiOf(kubeconfig);
  try {
    const selection = seesAll ? {} : { fieldSelector: `metadata.name=${settings.name}` };
    const nodes = await client.list<Node>(resources.nodes, { ...selection, timeoutMs }).catch(unlessDown);
    const items = nodes?.ok === true ? nodes.object.items : [];
    return items.map(({ metadata }) => ({ name: metadata.name, report: metadata.annotations?.[reportAnnotation] }));
  } finally {
    client.close();
  }
}

async function describeData(channel: RpcChannel): Promise<{ readonly format: number; readonly usedBytes: number }> {
  const { dataFormat: format } = await channel.unary(storepb.Replicas.Status, {}, { timeoutMs });
  const { dbSizeInUse } = await channel.unary(etcdserverpb.Maintenance.Status, {}, { timeoutMs });
  return { format, usedBytes: dbSizeInUse };
}

function unlessDown(error: unknown): undefined {
  if (!(error instanceof RpcError || error instanceof AppError)) throw error;
}
