// Examines the host's disks, clock and firewall. It only reads, and needs neither the agent nor the API.
import { accessSync, constants, existsSync, statfsSync, statSync } from "node:fs";
import { hostDistribution } from "@keelson/components";
import { certificatesIn, textOf, validityOf } from "@keelson/pki";
import { findProgram } from "@keelson/supervisor";
import type { MachineFiles } from "../files.ts";
import { firewallObstacles } from "../host/preflight/check-firewall.ts";
import { enableTimeSync } from "../host/preflight/check-host.ts";
import { gatherFirewallFacts } from "../host/preflight/gather-facts.ts";
import { readKubeconfig } from "../pki/kubeconfigs.ts";
import type { Problem } from "../problem.ts";
import type { MachineSettings } from "../settings/machine-settings.ts";
import { checkDisk, checkValidity, type DiskFacts } from "./checks.ts";

export function diskProblems({ layout, kubelet, podLogs, runtime }: MachineFiles): readonly Problem[] {
  const paths = [layout.dataDir, layout.data("store"), layout.data("containerd"), kubelet, podLogs, runtime];
  const byDisk = Map.groupBy(paths.filter(existsSync), (path) => statSync(path).dev);
  return [...byDisk.values()].flatMap(([path]) => (path === undefined ? [] : checkDisk(diskFacts(path))));
}

export function validityProblems(files: MachineFiles, { role }: MachineSettings): readonly Problem[] {
  const authorities = certificatesIn(textOf(files.pki("ca.crt")) ?? "").flatMap((one) => validityOf(one) ?? []);
  const own = validityOf((role === "store" ? textOf(files.pki("etcd/peer.crt")) : ownCertificate(files)) ?? "");
  return checkValidity({ nowMs: Date.now(), role, authorities, own }, setClockCommand());
}

export async function firewallProblems(settings: MachineSettings): Promise<readonly Problem[]> {
  const firewall = await gatherFirewallFacts(settings);
  const hasNatsServer = findProgram("nats-server") !== undefined;
  return firewallObstacles({ firewall, hasNatsServer }, settings).map(({ message, remedy }) => ({
    check: "Firewall",
    message,
    remedy,
  }));
}

export function setClockCommand(): string {
  return enableTimeSync[hostDistribution()];
}

/** Without those of the checks that the operator has turned off. */
export function withoutIgnored(
  problems: readonly Problem[],
  { ignoredChecks = [] }: MachineSettings,
): readonly Problem[] {
  return problems.filter(({ check }) => !ignoredChecks.includes(check));
}

function ownCertificate(files: MachineFiles): string | undefined {
  try {
    return readKubeconfig(files.kubeconfig("kubelet"))?.certificate;
  } catch {
    return undefined; // the kubelet then fails, and says why
  }
}

function diskFacts(path: string): DiskFacts {
  const { bsize, bavail, blocks, ffree, files } = statfsSync(path);
  return {
    path,
    isReadOnly: isReadOnly(path),
    bytes: { free: bavail * bsize, all: blocks * bsize },
    inodes: { free: ffree, all: files },
  };
}

function isReadOnly(path: string): boolean {
  try {
    accessSync(path, constants.W_OK);
    return false;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === "EROFS";
  }
}
