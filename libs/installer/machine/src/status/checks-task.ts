// The agent task that repeats the checks of the host, the clocks and the store's alarms.
import { readFileSync } from "node:fs";
import type { Problem } from "../problem.ts";
import { repeat } from "../repeat.ts";
import { statusAt, storeAccess } from "../store/store-access.ts";
import type { AgentContext, RunningTask } from "../task.ts";
import { checkAlarms, checkSkew } from "./checks.ts";
import { measureSkews } from "./clock-skew.ts";
import { diskProblems, firewallProblems, setClockCommand, validityProblems } from "./host-problems.ts";
import { reachabilityProblems } from "./reachability-problems.ts";
import { lagProblems, rolloutProblems } from "./store-problems.ts";

const quickEveryMs = 10_000;
/** These run other programs, or call other machines. */
const costlyEveryMs = 45_000;

export function keepChecking(context: AgentContext): RunningTask {
  const { files, settings } = context;
  const tasks = [
    repeatCheck("the disks", quickEveryMs, () => diskProblems(files)),
    repeatCheck("the clock", quickEveryMs, () => validityProblems(files, settings)),
    repeatCheck("the store's alarms", quickEveryMs, () => alarmProblems(context)),
    repeatCheck("the standby's lag", quickEveryMs, () => lagProblems(context)),
    repeatCheck("the rollouts", quickEveryMs, () => rolloutProblems(context)),
    repeatCheck("the other nodes", quickEveryMs, () => reachabilityProblems(settings)),
    repeatCheck("the firewall", costlyEveryMs, () => firewallProblems(settings)),
    repeatCheck("the clocks of other machines", costlyEveryMs, () => skewProblems(context)),
  ];
  return {
    warnings: () => tasks.flatMap((task) => task.warnings?.() ?? []),
    problems: () => tasks.flatMap((task) => task.problems?.() ?? []),
    stop: async () => void (await Promise.all(tasks.map(async (task) => task.stop()))),
  };
}

type Check = () => readonly Problem[] | Promise<readonly Problem[]>;

function repeatCheck(what: string, everyMs: number, check: Check): RunningTask {
  let problems: readonly Problem[] = [];
  const task = repeat(`check ${what}`, async () => {
    problems = await check();
    return { againMs: everyMs };
  });
  return { ...task, problems: () => problems };
}

async function alarmProblems({ files, settings }: AgentContext): Promise<readonly Problem[]> {
  if (settings.role === "worker") return [];
  const status = await statusAt(settings.address, storeAccess(files, []).tls);
  return typeof status === "string" ? [] : checkAlarms(status.errors);
}

async function skewProblems({ files, settings, apiServers }: AgentContext): Promise<readonly Problem[]> {
  const others = apiServers().filter((server) => server !== `${settings.address}:${settings.apiPort}`);
  const skews = await measureSkews(others, readFileSync(files.pki("ca.crt"), "utf8"));
  return checkSkew(skews, setClockCommand());
}
