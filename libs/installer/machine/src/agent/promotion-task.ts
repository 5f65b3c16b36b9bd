// The agent task that gives a joining store member its vote, once the machine's other processes are ready. Until then the
// member is a learner, which the store does not need for its quorum, so a join that fails can always take it out again.
import { hasStoreMember } from "@keelson/lifecycle";
import { otherControlPlanes } from "../lifecycle/machine-facts.ts";
import { repeat } from "../repeat.ts";
import { promoteMember } from "../store/membership.ts";
import { storeAccess } from "../store/store-access.ts";
import type { AgentContext, RunningTask } from "../task.ts";

const pollMs = 200;

export function promoteWhenReady({ files, settings, supervisor }: AgentContext): RunningTask | undefined {
  if (!hasStoreMember(settings) || settings.operation?.kind !== "join") return undefined;
  return repeat("promote this machine's store member", async () => {
    // The store itself is not ready while it is a learner.
    const isReady = supervisor.states().every(({ kind, ready, alive }) => (kind === "store" ? alive : ready));
    const hosts = [...otherControlPlanes(files, settings), settings.address];
    const votes = isReady && (await promoteMember(storeAccess(files, hosts), settings.address));
    return { againMs: votes ? undefined : pollMs };
  });
}
