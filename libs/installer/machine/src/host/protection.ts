// Prepares the host for a full load of pods: kernel limits, and memory and CPU that pods cannot take from Keelson. The
// agent does so at each start and writes only under /run, so it follows reboots, upgrades and a resized machine.
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { availableParallelism, totalmem } from "node:os";
import { basename, dirname } from "node:path";
import { documentText, messageOf } from "@keelson/base";
import type { MachineFiles } from "../files.ts";
import type { Problem } from "../problem.ts";
import { repeat } from "../repeat.ts";
import type { MachineSettings } from "../settings/machine-settings.ts";
import type { AgentContext, RunningTask } from "../task.ts";
import { entriesOf, removeIfEmpty } from "./empty-folders.ts";
import { systemctl } from "./host-programs.ts";
import { ownsHost } from "./owns-host.ts";
import {
  type KubeletProtection,
  kubeletProtection,
  type MachineSize,
  protectionDropIns,
  reservationOf,
} from "./reservation.ts";
import { hasSystemd } from "./service.ts";

/** Each shim, and many pods, take an inotify instance, of which root has 128 by default. A higher value is kept. */
const sysctlsMin = {
  "fs.inotify.max_user_instances": 8_192,
  "fs.inotify.max_user_watches": 524_288,
  "fs.file-max": 1_048_576,
} as const;
/** `sysctl --system` may lower them again. */
const recheckMs = 60_000;

const runtimeUnits = "/run/systemd/system";
/** An administrator's drop-ins sort later, and so override it. */
const dropInName = "10-keelson.conf";
/** Written by the kubelet, with the systemd cgroup driver. */
const kubeletDropInFolders = /^kubepods.*\.slice\.d$/;

/** Undefined on a machine that shares its host. */
export function protectionOfKubelet(files: MachineFiles, settings: MachineSettings): KubeletProtection | undefined {
  if (!ownsHost(files, settings)) return undefined;
  const flags = settings.extraArgs?.["kubelet"] ?? {};
  const { config = "" } = flags;
  const configText = existsSync(config) ? (documentText(readFileSync(config)) ?? "") : "";
  return kubeletProtection(reservationOf(settings.role, machineSize()), { flags: Object.keys(flags), configText });
}

export function protectMachine({ files, settings }: AgentContext): RunningTask | undefined {
  if (!ownsHost(files, settings)) return undefined;
  let problems: readonly Problem[] = [];
  let isReserved = !hasSystemd(files);
  const task = repeat("prepare the host", async () => {
    const ofSysctls = Object.entries(sysctlsMin).flatMap(([name, min]) => raiseSysctl(name, min) ?? []);
    const ofUnits = isReserved ? undefined : await reserve(settings);
    isReserved = ofUnits === undefined;
    problems = ofUnits === undefined ? ofSysctls : [...ofSysctls, ofUnits];
    return { againMs: recheckMs };
  });
  return { ...task, problems: () => problems };
}

/** The caller reloads systemd. */
export function removeDropIns(): void {
  for (const path of ["system.slice", "keelson.service"].map(dropInOf)) {
    rmSync(path, { force: true });
    removeIfEmpty(dirname(path));
  }
  for (const path of [runtimeUnits, `${runtimeUnits}.control`].flatMap(entriesOf))
    if (kubeletDropInFolders.test(basename(path))) rmSync(path, { recursive: true });
}

function machineSize(): MachineSize {
  const tasks = Math.min(readSysctl("kernel.pid_max"), readSysctl("kernel.threads-max"));
  return { memoryBytes: totalmem(), cpus: availableParallelism(), tasks };
}

function raiseSysctl(name: string, min: number): Problem | undefined {
  try {
    if (readSysctl(name) < min) writeFileSync(sysctlFile(name), `${min}\n`);
    return undefined;
  } catch (error) {
    return {
      check: "HostSetup",
      message: `cannot raise ${name}, so many pods would exhaust it: ${messageOf(error)}`,
      remedy: `Set it on the host that runs this machine's kernel: sysctl -w ${name}=${min}`,
    };
  }
}

async function reserve({ role }: MachineSettings): Promise<Problem | undefined> {
  try {
    const size = machineSize();
    for (const [unit, text] of Object.entries(protectionDropIns(reservationOf(role, size), size.cpus))) {
      mkdirSync(dirname(dropInOf(unit)), { recursive: true });
      writeFileSync(dropInOf(unit), text);
    }
    await systemctl("daemon-reload");
    return undefined;
  } catch (error) {
    return {
      check: "HostSetup",
      message: `cannot reserve memory and CPU for Keelson's processes: ${messageOf(error)}`,
      remedy: "Check that /run has space and that systemctl daemon-reload works. The agent tries again every minute.",
    };
  }
}

function dropInOf(unit: string): string {
  return `${runtimeUnits}/${unit}.d/${dropInName}`;
}

function readSysctl(name: string): number {
  return Number(readFileSync(sysctlFile(name), "utf8"));
}

function sysctlFile(name: string): string {
  return `/proc/sys/${name.replaceAll(".", "/")}`;
}
