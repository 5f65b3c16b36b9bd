// The agent's task for DNS that scales: control planes choose workers, and a worker runs a DNS server while it is chosen.
import { existsSync } from "node:fs";
import { createNodeNetProbe, productVersion } from "@keelson/adapters/node";
import { resources } from "@keelson/api";
import { disabledPartsOf } from "@keelson/lifecycle";
import { apiOf, withAdmin } from "../api/api-access.ts";
import { machinePorts } from "../listeners.ts";
import { repeat } from "../repeat.ts";
import type { AgentContext, RunningTask } from "../task.ts";
import { scaleDns } from "./scale-dns.ts";
import { dnsAnnotation } from "./worker-selection.ts";

const checkEveryMs = 30_000;
/** While a chosen worker does not answer; after `silentPassesMax` of them, about two minutes, it is reported. */
const waitingEveryMs = 5_000;
const silentPassesMax = 24;

export function keepDnsScaled(context: AgentContext): RunningTask | undefined {
  if (context.settings.role === "control-plane") return chooseDnsWorkers(context);
  return disabledPartsOf(context.settings).includes("dns") ? undefined : runDnsWhileChosen(context);
}

function chooseDnsWorkers({ files, settings }: AgentContext): RunningTask {
  const isDisabled = settings.cluster.disabled?.includes("dns") === true;
  const world = { netProbe: createNodeNetProbe(), version: productVersion, port: machinePorts.dns, isDisabled };
  let silentPasses = 0;
  return repeat("scale DNS", async () => {
    const { silent, warnings } = await withAdmin(files, (client) => scaleDns({ ...world, client }));
    silentPasses = silent.length === 0 ? 0 : silentPasses + 1;
    if (silentPasses <= silentPassesMax)
      return { againMs: silentPasses === 0 ? checkEveryMs : waitingEveryMs, warnings };
    const warning = `DNS on ${silent.join(", ")} does not answer on TCP port ${world.port}, and gets no queries`;
    return { againMs: checkEveryMs, warnings: [warning] };
  });
}

/** While the API is unreachable, nothing changes. */
function runDnsWhileChosen({ files, settings, supervisor }: AgentContext): RunningTask {
  return repeat("ask whether to run DNS", async (signal) => {
    const kubeconfig = files.kubeconfig("kubelet");
    const client = existsSync(kubeconfig) ? apiOf(kubeconfig) : undefined;
    const node = await client?.get(resources.nodes, settings.name).finally(() => client.close());
    if (node?.ok !== true || signal.aborted) return { againMs: waitingEveryMs };
    const isChosen = node.object.metadata.annotations?.[dnsAnnotation] !== undefined;
    const isRunning = supervisor.states().some(({ kind }) => kind === "dns");
    if (isChosen !== isRunning) await supervisor.act(isChosen ? "start" : "stop", "dns");
    return { againMs: checkEveryMs };
  });
}
