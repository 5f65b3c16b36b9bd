// Asks the proxies of this machine and of the other control planes which nodes they cannot reach.
import { createNodeHttpClient } from "@keelson/adapters/http";
import { fetchReport } from "@keelson/avoided-nodes";
import { AppError, concatBytes, text } from "@keelson/base";
import type { HttpOrigin } from "@keelson/ports";
import { missedNodesPath } from "@keelson/reachability";
import { otherHostsOf } from "../api/server-addresses.ts";
import { machinePorts, nodeProxyAddress } from "../listeners.ts";
import type { askApiServers } from "../load-balancer/ask-api-server.ts";
import type { AgentContext } from "../task.ts";
import type { IsolationWorld } from "./isolation.ts";

const timeoutMs = 1_000;

export function askProxies(
  { settings, apiServers }: AgentContext,
  askApiServer: ReturnType<typeof askApiServers>,
): IsolationWorld {
  const own = nodeProxyAddress(settings);
  const missedBy = async (host: string): Promise<readonly string[] | undefined> => {
    const missed = await askProxy(`${host}:${machinePorts.proxyHealthz}`, fetchMissedNodes);
    const isFit = missed !== undefined && (await askApiServer({ host, port: settings.apiPort })) === "ready";
    return isFit ? missed : undefined;
  };
  return {
    ownReport: async () => (own === undefined ? undefined : askProxy(own, fetchReport)),
    missedByOthers: async () => {
      const answers = await Promise.all(otherHostsOf(apiServers(), settings.address).map(missedBy));
      return answers.filter((answer) => answer !== undefined);
    },
  };
}

async function fetchMissedNodes(origin: HttpOrigin): Promise<readonly string[] | undefined> {
  const { status, body } = await origin.request({ method: "GET", target: missedNodesPath, timeoutMs });
  const lines = text(concatBytes(await Array.fromAsync(body))).split("\n");
  return status === 200 ? lines.filter((name) => name !== "") : undefined;
}

/** Undefined if it does not answer in time. */
async function askProxy<T>(address: string, ask: (origin: HttpOrigin) => Promise<T>): Promise<T | undefined> {
  const origin = createNodeHttpClient().origin(`http://${address}`, undefined);
  const limit = setTimeout(() => origin.close(), timeoutMs);
  try {
    return await ask(origin);
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    return undefined;
  } finally {
    clearTimeout(limit);
    origin.close();
  }
}
