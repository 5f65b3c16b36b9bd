// The agent's task that keeps a control-plane machine's admin.conf working: after a join, an upgrade or a revocation.
import type { AgentContext, RunningTask } from "../agent/task.ts";
import { withAdmin } from "../api/api-access.ts";
import { poll } from "../pki/poll.ts";
import { grantAdmins } from "./grant-admins.ts";

const checkEveryMs = 10_000;

export function keepAdminGranted({ files, settings }: AgentContext): RunningTask | undefined {
  if (settings.role !== "control-plane") return undefined;
  return poll("admin.conf cannot be checked", async () => {
    await withAdmin(files, (client) => grantAdmins(client, files));
    return checkEveryMs;
  });
}
