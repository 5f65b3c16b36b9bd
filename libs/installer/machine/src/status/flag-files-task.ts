// The agent task that compares the files that this machine's flags name with the copies of the other store members.
import { checkCopies } from "../flag-files/compare-copies.ts";
import { isFlagOfRole } from "../flag-files/file-flags.ts";
import { findFlagFiles } from "../flag-files/find-files.ts";
import { compareEveryMs } from "../flag-files/limits.ts";
import { exchangeDigests } from "../flag-files/published-digests.ts";
import type { Problem } from "../problem.ts";
import { repeat } from "../repeat.ts";
import { loadSettings } from "../settings/machine-settings.ts";
import { OwnMember } from "../store/own-member.ts";
import type { AgentContext, RunningTask } from "../task.ts";

export function compareFlagFiles({ files, settings }: AgentContext): RunningTask | undefined {
  const { name, role, address } = settings;
  if (role === "worker") return undefined;
  const member = new OwnMember(files, address);
  let problems: readonly Problem[] = [];
  const task = repeat("compare the files that flags name with those of other machines", async () => {
    // A standby may have taken on the encryption flag since the agent started.
    const { cluster } = settings.isStandby === true ? loadSettings(files.settings) : settings;
    const own = { name, role, files: findFlagFiles(cluster.extraArgs).filter(({ flag }) => isFlagOfRole(flag, role)) };
    try {
      problems = checkCopies(own, await member.call((channel) => exchangeDigests(channel, own)));
    } catch (error) {
      // A missing file may be the reason why the store does not answer.
      problems = checkCopies(own, []);
      // With no such files there is little to compare, and the store's failure is reported elsewhere.
      if (own.files.length > 0) throw error;
    }
    return { againMs: compareEveryMs };
  });
  return {
    warnings: task.warnings,
    problems: () => problems,
    stop: async () => {
      await task.stop();
      member.close();
    },
  };
}
