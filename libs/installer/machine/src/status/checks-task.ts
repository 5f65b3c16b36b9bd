// The agent task that repeats the checks of the host, the clocks and the store's alarms.
import { readFileSync } from "node:fs";
import { memberProblems } from "@keelson/components/problems";
import { etcdserverpb } from "@keelson/wire";
import type { Problem } from "../problem.ts";
import { repeatCheck } from "../repeat.ts";
import { OwnMember } from "../store/own-member.ts";
import { storeCall } from "../store/store-access.ts";
import type { AgentContext, RunningTask } from "../task.ts";
import { checkAlarms, checkSkew } from "./checks.ts";
import { measureSkews } from "./clock-skew.ts";
import { diskProblems, firewallProblems, setClockCommand, validityProblems } from "./host-problems.ts";
import { followReachability } from "./reachability-problems.ts";
import { lagProblems, unfinishedRollout } from "./store-problems.ts";

const quickEveryMs = 10_000;
/** These run other programs, or call other machines. */
const costlyEveryMs = 45_000;

export function keepChecking(context: AgentContext): RunningTask {
  const { files, settings } = context;
  const tasks: readonly RunningTask[] = [
    repeatCheck("the disks", quickEveryMs, () => diskProblems(files)),
    repeatCheck("the clock", quickEveryMs, () => validityProblems(files, settings)),
    ...(settings.role === "worker" ? [] : [checkOwnMember(context)]),
    repeatCheck("the standby's lag", quickEveryMs, () => lagProblems(context)),
    followReachability(settings),
    repeatCheck("the firewall", costlyEveryMs, () => firewallProblems(settings)),
    repeatCheck("the clocks of other machines", costlyEveryMs, () => skewProblems(context)),
  ];
  return {
    warnings: () => tasks.flatMap((task) => task.warnings?.() ?? []),
    problems: () => tasks.flatMap((task) => task.problems?.() ?? []),
    stop: async () => void (await Promise.all(tasks.map(async (task) => task.stop()))),
  };
}

/** A member that does not answer leaves the last result in place, since its alarm has not been seen to end. */
function checkOwnMember(context: AgentContext): RunningTask {
  const { files, settings, supervisor } = context;
  const member = new OwnMember(files, settings.address);
  let problems: readonly Problem[] = [];
  const task = repeatCheck("the store", quickEveryMs, async () => {
    problems = await member
      .call(async (channel) => [
        ...checkAlarms((await channel.unary(etcdserverpb.Maintenance.Status, {}, storeCall)).errors),
        ...(await unfinishedRollout(channel, false)),
      ])
      .catch(() => problems);
    return problems;
  });
  const ofRepairs = (): readonly Problem[] =>
    supervisor
      .states()
      .filter(({ kind }) => kind === "store")
      .flatMap((state) => memberProblems(state, files.layout.data("store"), Date.now()));
  return {
    problems: () => [...task.problems(), ...ofRepairs()],
    stop: () => Promise.resolve(task.stop()).then(() => member.close()),
  };
}

async function skewProblems({ files, settings, apiServers }: AgentContext): Promise<readonly Problem[]> {
  const others = apiServers().filter((server) => server !== `${settings.address}:${settings.apiPort}`);
  const skews = await measureSkews(others, readFileSync(files.pki("ca.crt"), "utf8"));
  return checkSkew(skews, setClockCommand());
}
