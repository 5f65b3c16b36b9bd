// Pod-to-pod and node-to-pod connectivity over HTTP and UDP, and host ports.
import {
  datagramFrom,
  fetchFrom,
  HTTP_PORT,
  reachesAll,
  ready,
  startCaller,
  startServers,
  UDP_PORT,
} from "../framework/serving.ts";
import type { Tests } from "../framework/suite.ts";
import { agnhost, type Trial } from "../framework/trial.ts";

/** One server on each node; every one of them must answer the caller. */
async function checkEach(trial: Trial, protocol: "http" | "udp", fromHost: boolean): Promise<void> {
  const servers = await startServers(trial, Math.max(2, trial.nodes.length));
  const caller = await startCaller(trial, fromHost);
  for (const server of servers) {
    const address = server.status?.podIP as string;
    await reachesAll(trial, [server], () =>
      protocol === "http"
        ? fetchFrom(trial, caller, `http://${address}:${HTTP_PORT}/hostname`)
        : datagramFrom(trial, caller, address, UDP_PORT, "hostname"),
    );
  }
}

export const tests: Tests = {
  "Networking Granular Checks: Pods should function for intra-pod communication: http": (trial) =>
    checkEach(trial, "http", false),
  "Networking Granular Checks: Pods should function for intra-pod communication: udp": (trial) =>
    checkEach(trial, "udp", false),
  "Networking Granular Checks: Pods should function for node-pod communication: http [LinuxOnly]": (trial) =>
    checkEach(trial, "http", true),
  "Networking Granular Checks: Pods should function for node-pod communication: udp [LinuxOnly]": (trial) =>
    checkEach(trial, "udp", true),

  "HostPort validates that there is no conflict between pods with same hostPort but different hostIP and protocol [LinuxOnly]":
    async (trial) => {
      const [node] = trial.nodes;
      const nodeName = node?.metadata?.name as string;
      const nodeAddress = node?.status?.addresses?.find(({ type }) => type === "InternalIP")?.address as string;
      const hostPort = 54323;
      const wishes = [
        { name: "loopback", hostIP: "127.0.0.1", protocol: "TCP", containerPort: HTTP_PORT },
        { name: "address", hostIP: nodeAddress, protocol: "TCP", containerPort: HTTP_PORT },
        { name: "datagrams", hostIP: nodeAddress, protocol: "UDP", containerPort: UDP_PORT },
      ];
      for (const { name, ...port } of wishes) {
        await trial.pod(
          {
            nodeSelector: { "kubernetes.io/hostname": nodeName },
            containers: [agnhost(trial, ["netexec"], { ports: [{ hostPort, ...port }] })],
          },
          { name },
        );
        await ready(trial, name);
      }
      await trial.pod({ nodeName, hostNetwork: true, containers: [agnhost(trial, ["pause"])] }, { name: "caller" });
      await ready(trial, "caller");
      const answers = (look: () => Promise<string | undefined>, name: string): Promise<unknown> =>
        trial.eventually(`${name} to answer`, async () => (await look())?.trim() === name);
      await answers(() => fetchFrom(trial, "caller", `http://127.0.0.1:${hostPort}/hostname`), "loopback");
      await answers(() => fetchFrom(trial, "caller", `http://${nodeAddress}:${hostPort}/hostname`), "address");
      await answers(() => datagramFrom(trial, "caller", nodeAddress, hostPort, "hostname"), "datagrams");
    },
};
