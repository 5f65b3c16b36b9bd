// Services: cluster IPs, node ports, external names, session affinity, and changes of type.
import assert from "node:assert/strict";
import type { V1Service, V1ServiceSpec } from "@kubernetes/client-node";
import {
  createService,
  datagramFrom,
  fetchFrom,
  HTTP_PORT,
  reachesAll,
  startCaller,
  startServers,
  UDP_PORT,
} from "../framework/serving.ts";
import type { Tests } from "../framework/suite.ts";
import type { Plain, TestContext } from "../framework/test-context.ts";

const http = { name: "http", port: 80, targetPort: HTTP_PORT };

/** The addresses that expose the Service's port: its cluster IP, or every node's IP. */
async function originsOf(context: TestContext, name: string): Promise<readonly string[]> {
  const { spec } = await context.read<V1Service>(`services/${name}`);
  const nodePort = spec?.ports?.[0]?.nodePort;
  const own = spec?.clusterIP === undefined ? [] : [`http://${spec.clusterIP}:${spec.ports?.[0]?.port}`];
  if (nodePort === undefined) return own;
  const nodes = context.nodes.flatMap(
    ({ status }) => status?.addresses?.filter(({ type }) => type === "InternalIP") ?? [],
  );
  return [...own, ...nodes.map(({ address }) => `http://${address}:${nodePort}`)];
}

/** With affinity one server answers a caller each time; without, all do. */
async function checkAffinity(context: TestContext, type: "ClusterIP" | "NodePort", switches: boolean): Promise<void> {
  const servers = await startServers(context, 3);
  const caller = await startCaller(context);
  const sessionAffinity = switches ? "None" : "ClientIP";
  await createService(context, "sticky", { type, sessionAffinity, ports: [http] });
  const origin = (await originsOf(context, "sticky")).at(-1) as string;
  const call = (): Promise<string | undefined> => fetchFrom(context, caller, `${origin}/hostname`);
  if (switches) {
    await reachesAll(context, servers, call);
    await context.patch("services/sticky", { spec: { sessionAffinity: "ClientIP" } });
  }
  const fifteenTimes = `for i in $(seq 15); do timeout 5 wget -qO- ${origin}/hostname || echo none; echo; done`;
  await context.eventually("one server to answer fifteen times", async () => {
    const answers = new Set((await context.exec(caller, ["sh", "-c", fifteenTimes])).trim().split("\n"));
    return answers.size === 1 && !answers.has("none");
  });
  if (!switches) return;
  await context.patch("services/sticky", { spec: { sessionAffinity: "None" } });
  await reachesAll(context, servers, call);
}

/** Changes the Service's type, and checks that its name then leads to the servers or to the external name. */
async function checkTypeChange(
  context: TestContext,
  from: Plain<V1ServiceSpec>,
  to: Plain<V1ServiceSpec>,
): Promise<void> {
  const servers = await startServers(context, 2);
  const caller = await startCaller(context);
  await createService(context, "target", { ports: [http] });
  await createService(context, "changing", from);
  // Fields that the new type does not allow are removed explicitly, as with `kubectl edit`.
  const gone = to.type === "ExternalName" ? { clusterIP: null, clusterIPs: null } : { externalName: null };
  await context.patch("services/changing", { spec: { ...gone, ...to } });
  await reachesAll(context, servers, () => fetchFrom(context, caller, "http://changing/hostname"));
  if (to.type !== "NodePort") return;
  for (const origin of await originsOf(context, "changing"))
    await reachesAll(context, servers, () => fetchFrom(context, caller, `${origin}/hostname`));
}

/** An external name inside the cluster: that of another service. */
function external({ namespace }: TestContext): Plain<V1ServiceSpec> {
  return { type: "ExternalName", externalName: `target.${namespace}.svc.cluster.local` };
}

/** The addresses of the service's endpoints by port. */
async function endpointPorts(context: TestContext, name: string): Promise<readonly number[]> {
  const { subsets } = await context.read<{ subsets?: { addresses?: object[]; ports: { port: number }[] }[] }>(
    `endpoints/${name}`,
  );
  return (subsets ?? [])
    .flatMap(({ addresses = [], ports }) => addresses.flatMap(() => ports.map(({ port }) => port)))
    .sort((a, b) => a - b);
}

export const tests: Tests = {
  "Services should serve a basic endpoint from pods": async (context) => {
    await createService(context, "web", { ports: [http] });
    await context.eventually("no endpoint at first", async () => (await endpointPorts(context, "web")).length === 0);
    const servers = await startServers(context, 2);
    const caller = await startCaller(context);
    await reachesAll(context, servers, () => fetchFrom(context, caller, "http://web/hostname"));
    await context.remove("pods/server-0");
    await context.eventually("one endpoint", async () => (await endpointPorts(context, "web")).length === 1);
    await reachesAll(context, servers.slice(1), () => fetchFrom(context, caller, "http://web/hostname"));
  },

  "Services should serve multiport endpoints from pods": async (context) => {
    const datagrams = { name: "datagrams", port: 81, targetPort: UDP_PORT, protocol: "UDP" };
    await createService(context, "web", { ports: [http, datagrams] });
    const servers = await startServers(context, 2);
    const caller = await startCaller(context);
    await reachesAll(context, servers, () => fetchFrom(context, caller, "http://web/hostname"));
    await reachesAll(context, servers, () => datagramFrom(context, caller, "web", 81, "hostname"));
    const expected = [HTTP_PORT, HTTP_PORT, UDP_PORT, UDP_PORT];
    assert.deepEqual(await endpointPorts(context, "web"), expected);
  },

  "Services should serve endpoints on same port and different protocols": async (context) => {
    const datagrams = { name: "datagrams", port: 80, targetPort: UDP_PORT, protocol: "UDP" };
    await createService(context, "web", { ports: [http, datagrams] });
    const servers = await startServers(context, 1);
    const caller = await startCaller(context);
    await reachesAll(context, servers, () => fetchFrom(context, caller, "http://web/hostname"));
    await reachesAll(context, servers, () => datagramFrom(context, caller, "web", 80, "hostname"));
    await context.patch("services/web", { spec: { ports: [{ port: 80, $patch: "delete" }, datagrams] } });
    await context.eventually("HTTP to be closed", async () => {
      return (await fetchFrom(context, caller, "http://web/hostname")) === undefined;
    });
    await reachesAll(context, servers, () => datagramFrom(context, caller, "web", 80, "hostname"));
  },

  "Services should be able to create a functioning NodePort service": async (context) => {
    await createService(context, "web", { type: "NodePort", ports: [http] });
    const servers = await startServers(context, 2);
    const caller = await startCaller(context);
    for (const origin of await originsOf(context, "web"))
      await reachesAll(context, servers, () => fetchFrom(context, caller, `${origin}/hostname`));
  },

  "Services should have session affinity work for service with type clusterIP [LinuxOnly]": (context) =>
    checkAffinity(context, "ClusterIP", false),
  "Services should have session affinity work for NodePort service [LinuxOnly]": (context) =>
    checkAffinity(context, "NodePort", false),
  "Services should be able to switch session affinity for service with type clusterIP [LinuxOnly]": (context) =>
    checkAffinity(context, "ClusterIP", true),
  "Services should be able to switch session affinity for NodePort service [LinuxOnly]": (context) =>
    checkAffinity(context, "NodePort", true),

  "Services should be able to change the type from ExternalName to ClusterIP": (context) =>
    checkTypeChange(context, external(context), { type: "ClusterIP", ports: [http] }),
  "Services should be able to change the type from ExternalName to NodePort": (context) =>
    checkTypeChange(context, external(context), { type: "NodePort", ports: [http] }),
  "Services should be able to change the type from ClusterIP to ExternalName": (context) =>
    checkTypeChange(context, { type: "ClusterIP", ports: [http] }, external(context)),
  "Services should be able to change the type from NodePort to ExternalName": (context) =>
    checkTypeChange(context, { type: "NodePort", ports: [http] }, external(context)),
};
