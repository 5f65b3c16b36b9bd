// `keelson kill leader`: kills the process that leads, wherever it runs, and names its successor.
import { setTimeout as sleep } from "node:timers/promises";
import { AppError } from "@keelson/base";
import { type ClusterProcess, electedKinds } from "@keelson/machine";
import { Deadline } from "@keelson/supervisor";
import type { CommandContext } from "../command.ts";
import { isSameProcess, leaderAmong, openControlPlane, processLabel } from "./control-plane.ts";

const electionLimitMs = 15_000;
const pollMs = 100;

/** `words` are those after `leader`. Throws AppError `cli.not-ready` if no process leads, before the kill or after it. */
export async function killLeader(dataDir: string, words: readonly string[], context: CommandContext): Promise<void> {
  const kind = electedKinds.find((one) => one === (words[0] ?? "store"));
  if (kind === undefined || words.length > 1)
    throw new AppError("cli.usage", `keelson kill leader takes one of ${electedKinds.join(", ")}`);
  const controlPlane = await openControlPlane(dataDir);

  const awaitLeader = async (killed?: ClusterProcess): Promise<ClusterProcess> => {
    const deadline = new Deadline(electionLimitMs);
    for (;;) {
      const survey = await controlPlane.survey();
      const leader = leaderAmong(survey, kind);
      if (leader !== undefined && (killed === undefined || !isSameProcess(leader, killed))) return leader;
      if (deadline.hasPassed() || !survey.processes.some((one) => one.kind === kind))
        throw new AppError("cli.not-ready", [`no ${kind} leads`, ...survey.problems, "see keelson status"].join("; "));
      await sleep(pollMs);
    }
  };

  const leader = await awaitLeader();
  await controlPlane.kill(leader);
  context.out(`killed ${processLabel(leader)} (pid ${leader.pid}), the leader; its supervisor restarts it\n`);
  context.out(`${processLabel(await awaitLeader(leader))} is the leader now\n`);
}
