// The agent task by which control planes share the cluster's floating IP.
import { readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { isInSubnet, readHostNetwork, subnetOf } from "../host/host-address.ts";
import { isLoopback } from "../listeners.ts";
import { askApiServers } from "../load-balancer/ask-api-server.ts";
import { OwnMember } from "../store/own-member.ts";
import type { AgentContext, RunningTask } from "../task.ts";
import { campaign } from "./campaign.ts";
import { linkAddress } from "./link-address.ts";
import { storeLease } from "./store-lease.ts";

export function holdFloatingIp({ files, settings }: AgentContext): RunningTask | undefined {
  const { name, role, address, apiPort, cluster } = settings;
  const { floatingIp } = cluster;
  if (floatingIp === undefined || role !== "control-plane") return undefined;
  const warningOf = (text: string): string => `cannot serve the floating IP ${floatingIp}: ${text}`;
  const own = readHostNetwork().addresses.find((one) => one.address === address);
  if (own === undefined || isLoopback(address) || floatingIp === address || !isInSubnet(floatingIp, subnetOf(own)))
    return { warnings: () => [warningOf(`it is no free address in the subnet of ${address}`)], stop: () => undefined };
  const member = new OwnMember(files, address);
  const ask = askApiServers(() => readFileSync(files.pki("ca.crt"), "utf8"));
  const stopping = new AbortController();
  const { signal } = stopping;
  let problem: string | undefined;
  const running = campaign({
    lease: storeLease(member, name),
    address: linkAddress(floatingIp, own.link),
    askApiServer: () => ask({ host: address, port: apiPort }),
    monoMs: () => performance.now(),
    pause: (ms) => sleep(ms, undefined, { signal }).catch(() => undefined),
    isStopped: () => signal.aborted,
    onProblem: (text) => (problem = text),
  });
  return {
    warnings: () => (problem === undefined ? [] : [warningOf(problem)]),
    stop: async () => {
      stopping.abort();
      await running;
      member.close();
    },
  };
}
