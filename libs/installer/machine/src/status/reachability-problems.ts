// The nodes that this machine's proxy cannot reach or monitor, as problems of `keelson status`.
import { createNodeHttpClient } from "@keelson/adapters/http";
import { fetchReport } from "@keelson/avoided-nodes";
import { AppError } from "@keelson/base";
import type { Report, ReportedNode } from "@keelson/reachability";
import { nodeProxyAddress } from "../listeners.ts";
import type { Problem } from "../problem.ts";
import { repeat } from "../repeat.ts";
import type { MachineSettings } from "../settings/machine-settings.ts";
import type { RunningTask } from "../task.ts";

/** More nodes are not named, so that a lasting problem is not published again whenever one joins. */
const namedNodesMax = 3;
const askAgainMs = 1_000;

/** A proxy that does not answer gives no problem here, since `keelson status` lists it as not ready. */
export async function reachabilityProblems(settings: MachineSettings): Promise<readonly Problem[]> {
  const address = nodeProxyAddress(settings);
  if (address === undefined) return [];
  const origin = createNodeHttpClient().origin(`http://${address}`, undefined);
  try {
    return checkReachability(await fetchReport(origin));
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    return [];
  } finally {
    origin.close();
  }
}

/** The agent's task. It waits for each new report of the proxy, so that a lost link is known at once. */
export function followReachability(settings: MachineSettings): RunningTask {
  const address = nodeProxyAddress(settings);
  if (address === undefined) return { stop: () => undefined };
  const origin = createNodeHttpClient().origin(`http://${address}`, undefined);
  let last: Report | undefined;
  const task = repeat("follow the proxy's report of other nodes", async () => {
    const before = last?.version;
    last = await fetchReport(origin, before).catch((error: unknown) => {
      if (!(error instanceof AppError)) throw error;
      return undefined;
    });
    return { againMs: last === undefined || last.version === before ? askAgainMs : 0 };
  });
  return {
    problems: () => (last === undefined ? [] : checkReachability(last)),
    stop: () => Promise.resolve(task.stop()).then(() => origin.close()),
  };
}

export function checkReachability({ nodes, problem }: Report): readonly Problem[] {
  const problems: Problem[] = [];
  const unreachable = namesOf(nodes, "unreachable");
  if (unreachable !== undefined)
    problems.push({
      check: "NodeUnreachable",
      nodes: announced(nodes, "unreachable").slice(0, namedNodesMax),
      message: `this machine cannot reach ${unreachable}, and sends new connections to other endpoints`,
      remedy:
        "Check that the other machine is up, and that the network and the firewalls between the two pass pod traffic. " +
        "Its endpoints are used again once it answers.",
    });
  const unknown = namesOf(nodes, "unknown");
  if (unknown !== undefined)
    problems.push({
      check: "NodeProbes",
      message: `ICMP echo requests to ${unknown} get no reply, probably because of a firewall, so a lost node would stay in use until it is NotReady`,
      remedy:
        "Allow ICMP echo requests and replies between the nodes, also from and to the pod range. " +
        "To do without the probes:\n    keelson reconfigure --extra-args kube-proxy.avoid-unreachable-nodes=false",
    });
  if (problem !== undefined)
    problems.push({
      check: "NodeProbes",
      message: `the proxy cannot probe other nodes: ${problem}`,
      remedy: "Give the service the capability CAP_NET_RAW, and restart it.",
    });
  return problems;
}

/** Undefined if no announced node has that verdict. */
function namesOf(nodes: readonly ReportedNode[], verdict: ReportedNode["verdict"]): string | undefined {
  const names = announced(nodes, verdict);
  if (names.length === 0) return undefined;
  const named = names.slice(0, namedNodesMax).join(", ");
  return names.length > namedNodesMax ? `${named} and other nodes` : named;
}

function announced(nodes: readonly ReportedNode[], verdict: ReportedNode["verdict"]): readonly string[] {
  return nodes.flatMap((node) => (node.isAnnounced && node.verdict === verdict ? node.name : [])).toSorted();
}
