// The task of control-plane machines that keeps the installer's grants current: it reconciles the RBAC objects, deletes the
// legacy bindings, and deletes the uploaded CA keys when they have expired.
import { withAdmin } from "../api/api-access.ts";
import { reconcileRbac } from "../api/join-objects.ts";
import { excludeEarlierRelease, expireSharedSecret } from "../api/shared-secrets.ts";
import { repeat } from "../repeat.ts";
import type { AgentContext, RunningTask } from "../task.ts";
import { removeLegacyBindings } from "./legacy-bindings.ts";

const reconcileEveryMs = 60_000;

export function keepClusterAccess({ files, settings }: AgentContext): RunningTask | undefined {
  if (settings.role !== "control-plane") return undefined;
  return repeat("reconcile the installer's RBAC objects", () =>
    withAdmin(files, async (client) => {
      await expireSharedSecret(client, Date.now());
      await excludeEarlierRelease(client, files);
      await reconcileRbac(client);
      await removeLegacyBindings(client);
      return { againMs: reconcileEveryMs };
    }),
  );
}
