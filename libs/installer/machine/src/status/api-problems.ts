// The problem of a worker that reaches no API server. Its processes stay ready, and it cannot publish a report.
import { hostOf } from "../api/server-addresses.ts";
import type { MachineFiles } from "../files.ts";
import { machinePorts } from "../listeners.ts";
import { askApiServers } from "../load-balancer/ask-api-server.ts";
import { trustedCas } from "../pki/shared-keys.ts";
import type { Problem } from "../problem.ts";

/** `urls` are those of the API servers behind the worker's load balancer. */
export async function apiProblems(files: MachineFiles, urls: readonly string[]): Promise<readonly Problem[]> {
  const ask = askApiServers(() => trustedCas(files));
  const servers = urls.map((url) => url.replace("https://", ""));
  const answers = servers.map((server) => ask({ host: hostOf(server), port: Number(server.split(":").at(-1)) }));
  if ((await Promise.all(answers)).some((health) => health !== "gone")) return [];
  const cause = servers.length === 0 ? "it knows of none" : `no answer from ${servers.join(", ")}`;
  return [
    {
      check: "ApiServers",
      message: `this machine reaches no API server, so its pods are not managed: ${cause}`,
      remedy: `Start a control plane, or repair the network. A new control plane is found within two minutes, if UDP port ${machinePorts.front} is open in both directions.`,
    },
  ];
}
