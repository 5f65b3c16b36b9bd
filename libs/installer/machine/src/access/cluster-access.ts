// The task of control-plane machines that keeps the installer's grants current: it reconciles the RBAC objects, deletes the
// bindings of earlier releases when no node needs them, and deletes the uploaded CA keys when they have expired.
import { withAdmin } from "../api/api-access.ts";
import { reconcileRbac } from "../api/join-objects.ts";
import { expireSharedSecret } from "../api/shared-secrets.ts";
import { repeat } from "../repeat.ts";
import type { AgentContext, RunningTask } from "../task.ts";
import { legacyBindings, removeLegacyBindings } from "./legacy-bindings.ts";

const reconcileEveryMs = 60_000;
/** While the cluster is being upgraded. */
const upgradingEveryMs = 10_000;
const nodesNamedMax = 5;

export function keepClusterAccess({ files, settings }: AgentContext): RunningTask | undefined {
  if (settings.role !== "control-plane") return undefined;
  return repeat("reconcile the installer's RBAC objects", () =>
    withAdmin(files, async (client) => {
      await expireSharedSecret(client, Date.now());
      await reconcileRbac(client);
      const nodes = await removeLegacyBindings(client);
      if (nodes.length === 0) return { againMs: reconcileEveryMs };
      const named = `${nodes.slice(0, nodesNamedMax).join(", ")}${nodes.length > nodesNamedMax ? " and others" : ""}`;
      const warning = `the ClusterRoleBindings ${legacyBindings.join(" and ")} stay until these nodes are upgraded or deleted: ${named}`;
      return { againMs: upgradingEveryMs, warnings: [warning] };
    }),
  );
}
