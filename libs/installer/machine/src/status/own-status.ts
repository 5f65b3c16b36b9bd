// What `keelson status` says about the machine that it runs on. It examines the host itself, so the answer is current,
// and there is one also while the agent, the API or the disk has failed.
import { existsSync } from "node:fs";
import { resolve } from "node:path";
import { AppError, messageOf } from "@keelson/base";
import { askControl, type ClusterReport, layoutOf } from "@keelson/supervisor";
import { unmountedDiskProblem } from "../data-directory/data-mounts.ts";
import { type MachineFiles, machineFiles } from "../files.ts";
import { hasSystemd, type MachineReport } from "../host/service.ts";
import type { Problem } from "../problem.ts";
import { loadSettings, type MachineSettings } from "../settings/machine-settings.ts";
import { apiProblems } from "./api-problems.ts";
import { checkCrashLoops, isAboutValidity } from "./checks.ts";
import { diskProblems, firewallProblems, validityProblems, withoutIgnored } from "./host-problems.ts";
import { reachabilityProblems } from "./reachability-problems.ts";
import { quorumProblems, rolloutProblems } from "./store-problems.ts";

export type OwnStatus = {
  /** Of the Node; undefined for a local cluster. */
  readonly name: string | undefined;
  /** Or why the supervisor gave none. */
  readonly report: ClusterReport | AppError;
  readonly problems: readonly Problem[];
};

/** The machine whose data directory this is; undefined for any other directory. */
export function machineAt(dataDir: string): MachineFiles | undefined {
  const files = machineFiles(resolve(dataDir, "../../.."));
  return files.layout.dataDir === dataDir && existsSync(files.settings) ? files : undefined;
}

/** Of a machine or a local cluster. */
export async function readOwnStatus(dataDir: string): Promise<OwnStatus> {
  const asked = askControl(layoutOf(dataDir).controlSocket, "GET", "/cluster").then(
    (report) => report as ClusterReport & Partial<MachineReport>,
    (error: unknown) => {
      if (!(error instanceof AppError)) throw error;
      return error;
    },
  );
  const files = machineAt(dataDir);
  const settings = files && settingsOrProblem(files);
  if (files === undefined || settings === undefined || "check" in settings) {
    const report = await asked;
    const ofProcesses = report instanceof AppError ? [] : checkCrashLoops(report.processes);
    return {
      name: undefined,
      report,
      problems: [...(settings && "check" in settings ? [settings] : []), ...ofProcesses],
    };
  }
  const [report, ofFirewall, ofQuorum, ofRollout, ofNodes] = await Promise.all([
    asked,
    firewallProblems(settings),
    quorumProblems({ files, settings }),
    rolloutProblems({ files, settings }),
    reachabilityProblems(settings),
  ]);
  const asksApi = settings.role === "worker" && !(report instanceof AppError);
  const ofApi = asksApi ? await apiProblems(files, report.apiservers) : [];
  const ofClock = validityProblems(files, settings);
  const ofAgent =
    report instanceof AppError
      ? [unmountedDiskProblem(files) ?? serviceProblem(files, report)]
      : (report.problems ?? []);
  const isOutdated = (problem: Problem): boolean =>
    ["Firewall", "DiskSpace", "Rollout", "NodeUnreachable", "NodeProbes"].includes(problem.check) ||
    isAboutValidity(problem);
  const problems = [
    ...diskProblems(files),
    ...ofClock,
    ...ofFirewall,
    ...ofQuorum,
    ...ofApi,
    ...ofRollout,
    ...ofNodes,
    ...ofAgent.filter((one) => !isOutdated(one)),
  ];
  return { name: settings.name, report, problems: withoutIgnored(problems, settings) };
}

function settingsOrProblem(files: MachineFiles): MachineSettings | Problem {
  try {
    return loadSettings(files.settings);
  } catch (error) {
    const remedy =
      "Correct the file. If the cluster works without this machine, you can instead run keelson reset --force and join again.";
    return { check: "Service", message: messageOf(error), remedy };
  }
}

function serviceProblem(files: MachineFiles, { code }: AppError): Problem {
  return {
    check: "Service",
    message: `this machine's agent ${code === "control.not-running" ? "is not running" : "does not answer"}`,
    remedy: hasSystemd(files)
      ? "Read its log, and start it again:\n    journalctl -u keelson -n 50\n    systemctl restart keelson"
      : `Read ${files.layout.supervisorLog}, and start it again:\n    keelson machine run --root ${files.root}`,
  };
}
