// Tries the way from a standby to the workers: their agents, which learn of a takeover over UDP, and their kubelets.
import { accepts } from "@keelson/supervisor";
import { PeerDiscovery } from "../discovery/peer-discovery.ts";
import type { MachineFiles } from "../files.ts";
import { sendInRounds } from "../lifecycle/survey.ts";
import { machinePorts } from "../listeners.ts";
import { trustedCas } from "../pki/shared-keys.ts";
import type { MachineSettings } from "../settings/machine-settings.ts";
import type { WorkerFacts } from "./checks.ts";
import { probesAtOnceMax } from "./limits.ts";
import type { Worker } from "./replica.ts";

export type Prober = {
  readonly files: MachineFiles;
  readonly settings: MachineSettings;
  /** The workers save this standby's address, and ask it when they lose the API. */
  readonly introducesItself: boolean;
};

export async function probeWorkers(prober: Prober, workers: readonly Worker[]): Promise<readonly WorkerFacts[]> {
  if (workers.length === 0) return [];
  const answering = await askAgents(prober, workers);
  const facts: WorkerFacts[] = [];
  for (let first = 0; first < workers.length; first += probesAtOnceMax) {
    const probes = workers.slice(first, first + probesAtOnceMax).map(async ({ name, address, kubeletPort }) => ({
      name,
      agentAnswers: answering.has(address),
      kubeletAccepts: await accepts({ host: address, port: kubeletPort || machinePorts.kubelet }),
    }));
    facts.push(...(await Promise.all(probes)));
  }
  return facts;
}

async function askAgents(prober: Prober, workers: readonly Worker[]): Promise<ReadonlySet<string>> {
  const { name, address } = prober.settings;
  const answering = new Set<string>();
  const discovery = new PeerDiscovery({
    address,
    isAgent: false,
    ca: () => trustedCas(prober.files),
    self: () => ({ machine: { name, address }, storeOnly: prober.introducesItself }),
    onMessage: ({ machine }) => void answering.add(machine.address),
  });
  const addresses = workers.map((worker) => worker.address);
  await sendInRounds(discovery, () => discovery.askOnly(addresses.filter((one) => !answering.has(one))));
  return answering;
}
