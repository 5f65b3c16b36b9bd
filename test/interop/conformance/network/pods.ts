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
import { agnhost, type TestContext } from "../framework/test-context.ts";

/** One server on each node; every one of them must answer the caller. */
async function checkEach(context: TestContext, protocol: "http" | "udp", fromHost: boolean): Promise<void> {
  const servers = await startServers(context, Math.max(2, context.nodes.length));
  const caller = await startCaller(context, fromHost);
  for (const server of servers) {
    const address = server.status?.podIP as string;
    await reachesAll(context, [server], () =>
      protocol === "http"
        ? fetchFrom(context, caller, `http://${address}:${HTTP_PORT}/hostname`)
        : datagramFrom(context, caller, address, UDP_PORT, "hostname"),
    );
  }
}

export const tests: Tests = {
  "Networking Granular Checks: Pods should function for intra-pod communication: http": (context) =>
    checkEach(context, "http", false),
  "Networking Granular Checks: Pods should function for intra-pod communication: udp": (context) =>
    checkEach(context, "udp", false),
  "Networking Granular Checks: Pods should function for node-pod communication: http [LinuxOnly]": (context) =>
    checkEach(context, "http", true),
  "Networking Granular Checks: Pods should function for node-pod communication: udp [LinuxOnly]": (context) =>
    checkEach(context, "udp", true),

  "HostPort validates that there is no conflict between pods with same hostPort but different hostIP and protocol [LinuxOnly]":
    async (context) => {
      const [node] = context.nodes;
      const nodeName = node?.metadata?.name as string;
      const nodeAddress = node?.status?.addresses?.find(({ type }) => type === "InternalIP")?.address as string;
      const hostPort = 54323;
      const wishes = [
        { name: "loopback", hostIP: "127.0.0.1", protocol: "TCP", containerPort: HTTP_PORT },
        { name: "address", hostIP: nodeAddress, protocol: "TCP", containerPort: HTTP_PORT },
        { name: "datagrams", hostIP: nodeAddress, protocol: "UDP", containerPort: UDP_PORT },
      ];
      for (const { name, ...port } of wishes) {
        await context.pod(
          {
            nodeSelector: { "kubernetes.io/hostname": nodeName },
            containers: [agnhost(context, ["netexec"], { ports: [{ hostPort, ...port }] })],
          },
          { name },
        );
        await ready(context, name);
      }
      await context.pod({ nodeName, hostNetwork: true, containers: [agnhost(context, ["pause"])] }, { name: "caller" });
      await ready(context, "caller");
      const answers = (look: () => Promise<string | undefined>, name: string): Promise<unknown> =>
        context.eventually(`${name} to answer`, async () => (await look())?.trim() === name);
      await answers(() => fetchFrom(context, "caller", `http://127.0.0.1:${hostPort}/hostname`), "loopback");
      await answers(() => fetchFrom(context, "caller", `http://${nodeAddress}:${hostPort}/hostname`), "address");
      await answers(() => datagramFrom(context, "caller", nodeAddress, hostPort, "hostname"), "datagrams");
    },
};
