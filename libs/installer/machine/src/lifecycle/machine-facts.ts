// What the lifecycle commands and the agent know of this machine from its own files.
import { existsSync, readFileSync } from "node:fs";
import { isIPv4 } from "node:net";
import { join } from "node:path";
import { firstGeneration, type MachineFacts, type MachineSettings } from "@keelson/lifecycle";
import { validityOf } from "@keelson/pki";
import { identityFile } from "@keelson/service-store/member";
import { otherHostsOf } from "../api/server-addresses.ts";
import { loadGenerationRecord } from "../discovery/generation-record.ts";
import type { MachineFiles } from "../files.ts";
import { isServiceRunning, processStates } from "../host/service.ts";
import { knownApiServers } from "../load-balancer/api-server-tracker.ts";
import { readKubeletPair } from "../pki/worker-certificates.ts";
import { findSettings } from "../settings/machine-settings.ts";

export async function machineFacts(files: MachineFiles): Promise<MachineFacts> {
  const settings = findSettings(files.settings);
  const isRunning = await isServiceRunning(files);
  const states = isRunning ? await processStates(files).catch(() => []) : [];
  return {
    settings,
    isRunning,
    failing: states.filter(({ ready, stopped }) => !ready && !stopped).map(({ name }) => name),
    needsCertificate: settings?.role === "worker" && !hasValidCertificate(files),
    memberId: memberIdOf(files),
    otherControlPlanes: settings === undefined ? [] : otherControlPlanes(files, settings),
    newestGeneration: loadGenerationRecord(files) ?? firstGeneration,
  };
}

export function otherControlPlanes(files: MachineFiles, settings: MachineSettings): readonly string[] {
  const { address, cluster, operation } = settings;
  // Until a restore has finished, the cluster from before it is still this machine's.
  const former = operation?.kind === "restore" ? (cluster.formerControlPlanes ?? []) : [];
  const known = otherHostsOf(knownApiServers(files, settings), address).filter((host) => isIPv4(host));
  return [...new Set([...known, ...former])];
}

function hasValidCertificate(files: MachineFiles): boolean {
  const validity = validityOf(readKubeletPair(files, "kubelet-client") ?? "");
  if (validity === undefined || !existsSync(files.kubeconfig("kubelet"))) return false;
  return validity.fromMs <= Date.now() && Date.now() < validity.toMs;
}

function memberIdOf({ layout }: MachineFiles): string | undefined {
  const path = join(layout.data("store"), identityFile);
  return existsSync(path) ? /"memberId":\s*"([0-9a-f]{16})"/.exec(readFileSync(path, "utf8"))?.[1] : undefined;
}
