// The agent task that finds the machines whose Node is not Ready, so that peer discovery keeps telling them of this control
// plane. One that was off or cut off during a takeover or a restore knows only control planes that are gone.
import { resources } from "@keelson/api";
import { refused, withAdmin } from "../api/api-access.ts";
import { isReady, machineAddressOf } from "../api/nodes.ts";
import { repeat } from "../repeat.ts";
import { reportAnnotation } from "../status/machine-report.ts";
import type { AgentContext, RunningTask } from "../task.ts";

const listEveryMs = 30_000;

export function findSilentNodes(
  { files, settings }: AgentContext,
  onFound: (addresses: readonly string[]) => void,
): RunningTask | undefined {
  if (settings.role !== "control-plane" || settings.isStandby === true) return undefined;
  return repeat("look for Nodes that are not Ready", async () => {
    const nodes = await withAdmin(files, (client) => client.list(resources.nodes, { withoutOwners: true }));
    if (!nodes.ok) throw refused("the list of Nodes", nodes.status);
    // A Node without a report has no agent, and its address may be made up.
    const machines = nodes.object.items.filter(
      ({ metadata }) => metadata.annotations?.[reportAnnotation] !== undefined,
    );
    onFound(machines.filter((node) => !isReady(node)).flatMap((node) => machineAddressOf(node) ?? []));
    return { againMs: listEveryMs };
  });
}
