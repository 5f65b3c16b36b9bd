// The agent task by which control planes share the cluster's floating IP.
import { readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { isInSubnet, readHostNetwork, subnetOf } from "../host/host-address.ts";
import { isLoopback } from "../listeners.ts";
import { askApiServers } from "../load-balancer/ask-api-server.ts";
import { repeat } from "../repeat.ts";
import { OwnMember } from "../store/own-member.ts";
import type { AgentContext, RunningTask } from "../task.ts";
import { askProxies } from "./ask-proxies.ts";
import { campaign, stoppingCause } from "./campaign.ts";
import { Isolation } from "./isolation.ts";
import { linkAddress } from "./link-address.ts";
import { type MoveNote, recordMoves } from "./move-events.ts";
import { storeLease } from "./store-lease.ts";

const lookEveryMs = 1_000;

export function holdFloatingIp(context: AgentContext): RunningTask | undefined {
  const { files, settings, say } = context;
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
  const events = recordMoves(files, name);
  const tell = (note: MoveNote): void => {
    say(note.message);
    events.record(note);
  };
  const isolation = new Isolation(askProxies(context, ask));
  const watching = repeat("compare the nodes that the control planes reach", async () => {
    await isolation.look();
    return { againMs: lookEveryMs };
  });
  const running = campaign({
    lease: storeLease(member, name),
    address: linkAddress(floatingIp, own.link),
    askApiServer: () => ask({ host: address, port: apiPort }),
    isolation: () => isolation.cause,
    monoMs: () => performance.now(),
    pause: (ms) => sleep(ms, undefined, { signal }).catch(() => undefined),
    isStopped: () => signal.aborted,
    onProblem: (text) => (problem = text),
    onAcquire: () =>
      tell({
        type: "Normal",
        reason: "FloatingIPAcquired",
        message: `${name} now holds the floating IP ${floatingIp}`,
      }),
    onRelease: (cause) =>
      tell({
        type: cause === stoppingCause ? "Normal" : "Warning",
        reason: "FloatingIPReleased",
        message: `${name} gave up the floating IP ${floatingIp}: ${cause}`,
      }),
  });
  return {
    warnings: () => (problem === undefined ? [] : [warningOf(problem)]),
    stop: async () => {
      stopping.abort();
      await running;
      member.close();
      await Promise.all([watching.stop(), events.stop()]);
    },
  };
}
