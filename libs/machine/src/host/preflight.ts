// What a machine must have before it becomes a part of a cluster. Each finding says what to do about it, and has a name by
// which it can be ignored.
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { totalmem } from "node:os";
import { AppError } from "@keelson/base";
import { findProgram, portIsFreeAt } from "@keelson/supervisor";
import { whyNoContainers } from "@keelson/components";
import type { MachineFiles } from "../files.ts";
import { machinePorts, openPorts } from "../ports.ts";
import type { MachineSettings } from "../settings/machine-settings.ts";

export type Finding = {
  /** As in `--ignore-preflight-errors`. */
  readonly name: string;
  readonly isFatal: boolean;
  readonly text: string;
};

const memoryBytesMin = 1_700 * 1024 * 1024;

export async function preflight(files: MachineFiles, settings: MachineSettings): Promise<readonly Finding[]> {
  const findings: Finding[] = [];
  const fatal = (name: string, text: string): void => void findings.push({ name, isFatal: true, text });
  const warn = (name: string, text: string): void => void findings.push({ name, isFatal: false, text });
  if (files.root === "/" && process.getuid?.() !== 0) fatal("IsPrivilegedUser", "run it as root: sudo keelson …");
  if (existsSync(files.settings))
    fatal("FileAvailable", `this machine is in a cluster already (${files.settings}); leave it with: keelson reset`);
  const store = files.layout.data("store");
  if (existsSync(store) && readdirSync(store).length > 0)
    fatal("DirAvailable", `${store} has data of an earlier cluster; remove them with: keelson reset`);
  for (const port of openPorts[settings.role]) {
    const number = port === "apiserver" ? settings.apiPort : machinePorts[port];
    if (!(await portIsFreeAt(settings.address, number)))
      fatal(
        `Port-${number}`,
        `port ${number} (${port}) is in use; stop what listens there: ss -ltnp 'sport = ${number}'`,
      );
  }
  if (!/^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$/.test(settings.name))
    fatal("Hostname", `"${settings.name}" cannot be the name of a node; give another with --node-name`);
  const noContainers = settings.runtime === "containerd" && settings.criSocket === undefined && whyNoContainers();
  if (typeof noContainers === "string") fatal("SystemVerification", noContainers);
  if (settings.role === "control-plane") {
    if (totalmem() < memoryBytesMin) fatal("Mem", "a control plane needs 1.7 GB of memory");
    if (findProgram("nats-server") === undefined)
      warn("NatsServer", "nats-server is missing: the event log stays off; apt-get install nats-server switches it on");
  }
  if (readText("/proc/swaps").trim().split("\n").length > 1) warn("Swap", "swap is on: pods get none of it");
  return findings;
}

/** Throws AppError `machine.preflight` for what is neither a warning nor ignored; `all` ignores everything. */
export function judge(findings: readonly Finding[], ignored: readonly string[]): readonly string[] {
  const names = ignored.map((name) => name.toLowerCase());
  const isIgnored = ({ name }: Finding): boolean => names.includes("all") || names.includes(name.toLowerCase());
  const fatal = findings.filter((finding) => finding.isFatal && !isIgnored(finding));
  if (fatal.length === 0) return findings.map(({ name, text }) => `[WARNING ${name}]: ${text}`);
  const lines = fatal.map(({ name, text }) => `[ERROR ${name}]: ${text}`);
  throw new AppError(
    "machine.preflight",
    `this machine is not ready:\n  ${lines.join("\n  ")}\nWho knows better adds --ignore-preflight-errors=NAME,…`,
  );
}

function readText(path: string): string {
  return existsSync(path) ? readFileSync(path, "utf8") : "";
}
