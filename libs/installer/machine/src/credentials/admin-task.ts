// The agent's task that keeps a control-plane machine's admin.conf working: after a join, an upgrade or a revocation.
import { withAdmin } from "../api/api-access.ts";
import { repeat, type StepResult } from "../repeat.ts";
import type { AgentContext, RunningTask } from "../task.ts";
import { grantAdmins } from "./grant-admins.ts";

const checkEveryMs = 10_000;
const retryMs = 1_000;

export function keepAdminGranted({ files, settings }: AgentContext): RunningTask | undefined {
  if (settings.role !== "control-plane") return undefined;
  const check = async (): Promise<StepResult> => {
    await withAdmin(files, (client) => grantAdmins(client, files));
    return { againMs: checkEveryMs };
  };
  return repeat("check admin.conf", check, retryMs);
}
