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
import type { Plain, Trial } from "../framework/trial.ts";

const http = { name: "http", port: 80, targetPort: HTTP_PORT };

/** The addresses that expose the Service's port: its cluster IP, or every node's IP. */
async function originsOf(trial: Trial, name: string): Promise<readonly string[]> {
  const { spec } = await trial.read<V1Service>(`services/${name}`);
  const nodePort = spec?.ports?.[0]?.nodePort;
  const own = spec?.clusterIP === undefined ? [] : [`http://${spec.clusterIP}:${spec.ports?.[0]?.port}`];
  if (nodePort === undefined) return own;
  const nodes = trial.nodes.flatMap(
    ({ status }) => status?.addresses?.filter(({ type }) => type === "InternalIP") ?? [],
  );
  return [...own, ...nodes.map(({ address }) => `http://${address}:${nodePort}`)];
}

/** With affinity one server answers a caller each time; without, all do. */
async function checkAffinity(trial: Trial, type: "ClusterIP" | "NodePort", switches: boolean): Promise<void> {
  const servers = await startServers(trial, 3);
  const caller = await startCaller(trial);
  const sessionAffinity = switches ? "None" : "ClientIP";
  await createService(trial, "sticky", { type, sessionAffinity, ports: [http] });
  const origin = (await originsOf(trial, "sticky")).at(-1) as string;
  const call = (): Promise<string | undefined> => fetchFrom(trial, caller, `${origin}/hostname`);
  if (switches) {
    await reachesAll(trial, servers, call);
    await trial.patch("services/sticky", { spec: { sessionAffinity: "ClientIP" } });
  }
  const fifteenTimes = `for i in $(seq 15); do timeout 5 wget -qO- ${origin}/hostname || echo none; echo; done`;
  await trial.eventually("one server to answer fifteen times", async () => {
    const answers = new Set((await trial.exec(caller, ["sh", "-c", fifteenTimes])).trim().split("\n"));
    return answers.size === 1 && !answers.has("none");
  });
  if (!switches) return;
  await trial.patch("services/sticky", { spec: { sessionAffinity: "None" } });
  await reachesAll(trial, servers, call);
}

/** Changes the Service's type, and checks that its name then leads to the servers or to the external name. */
async function checkTypeChange(trial: Trial, from: Plain<V1ServiceSpec>, to: Plain<V1ServiceSpec>): Promise<void> {
  const servers = await startServers(trial, 2);
  const caller = await startCaller(trial);
  await createService(trial, "target", { ports: [http] });
  await createService(trial, "changing", from);
  // Fields that the new type does not allow are removed explicitly, as with `kubectl edit`.
  const gone = to.type === "ExternalName" ? { clusterIP: null, clusterIPs: null } : { externalName: null };
  await trial.patch("services/changing", { spec: { ...gone, ...to } });
  await reachesAll(trial, servers, () => fetchFrom(trial, caller, "http://changing/hostname"));
  if (to.type !== "NodePort") return;
  for (const origin of await originsOf(trial, "changing"))
    await reachesAll(trial, servers, () => fetchFrom(trial, caller, `${origin}/hostname`));
}

/** An external name inside the cluster: that of another service. */
function external({ namespace }: Trial): Plain<V1ServiceSpec> {
  return { type: "ExternalName", externalName: `target.${namespace}.svc.cluster.local` };
}

/** The addresses of the service's endpoints by port. */
async function endpointPorts(trial: Trial, name: string): Promise<readonly number[]> {
  const { subsets } = await trial.read<{ subsets?: { addresses?: object[]; ports: { port: number }[] }[] }>(
    `endpoints/${name}`,
  );
  return (subsets ?? [])
    .flatMap(({ addresses = [], ports }) => addresses.flatMap(() => ports.map(({ port }) => port)))
    .sort((a, b) => a - b);
}

export const tests: Tests = {
  "Services should serve a basic endpoint from pods": async (trial) => {
    await createService(trial, "web", { ports: [http] });
    await trial.eventually("no endpoint at first", async () => (await endpointPorts(trial, "web")).length === 0);
    const servers = await startServers(trial, 2);
    const caller = await startCaller(trial);
    await reachesAll(trial, servers, () => fetchFrom(trial, caller, "http://web/hostname"));
    await trial.remove("pods/server-0");
    await trial.eventually("one endpoint", async () => (await endpointPorts(trial, "web")).length === 1);
    await reachesAll(trial, servers.slice(1), () => fetchFrom(trial, caller, "http://web/hostname"));
  },

  "Services should serve multiport endpoints from pods": async (trial) => {
    const datagrams = { name: "datagrams", port: 81, targetPort: UDP_PORT, protocol: "UDP" };
    await createService(trial, "web", { ports: [http, datagrams] });
    const servers = await startServers(trial, 2);
    const caller = await startCaller(trial);
    await reachesAll(trial, servers, () => fetchFrom(trial, caller, "http://web/hostname"));
    await reachesAll(trial, servers, () => datagramFrom(trial, caller, "web", 81, "hostname"));
    const expected = [HTTP_PORT, HTTP_PORT, UDP_PORT, UDP_PORT];
    assert.deepEqual(await endpointPorts(trial, "web"), expected);
  },

  "Services should serve endpoints on same port and different protocols": async (trial) => {
    const datagrams = { name: "datagrams", port: 80, targetPort: UDP_PORT, protocol: "UDP" };
    await createService(trial, "web", { ports: [http, datagrams] });
    const servers = await startServers(trial, 1);
    const caller = await startCaller(trial);
    await reachesAll(trial, servers, () => fetchFrom(trial, caller, "http://web/hostname"));
    await reachesAll(trial, servers, () => datagramFrom(trial, caller, "web", 80, "hostname"));
    await trial.patch("services/web", { spec: { ports: [{ port: 80, $patch: "delete" }, datagrams] } });
    await trial.eventually("HTTP to be closed", async () => {
      return (await fetchFrom(trial, caller, "http://web/hostname")) === undefined;
    });
    await reachesAll(trial, servers, () => datagramFrom(trial, caller, "web", 80, "hostname"));
  },

  "Services should be able to create a functioning NodePort service": async (trial) => {
    await createService(trial, "web", { type: "NodePort", ports: [http] });
    const servers = await startServers(trial, 2);
    const caller = await startCaller(trial);
    for (const origin of await originsOf(trial, "web"))
      await reachesAll(trial, servers, () => fetchFrom(trial, caller, `${origin}/hostname`));
  },

  "Services should have session affinity work for service with type clusterIP [LinuxOnly]": (trial) =>
    checkAffinity(trial, "ClusterIP", false),
  "Services should have session affinity work for NodePort service [LinuxOnly]": (trial) =>
    checkAffinity(trial, "NodePort", false),
  "Services should be able to switch session affinity for service with type clusterIP [LinuxOnly]": (trial) =>
    checkAffinity(trial, "ClusterIP", true),
  "Services should be able to switch session affinity for NodePort service [LinuxOnly]": (trial) =>
    checkAffinity(trial, "NodePort", true),

  "Services should be able to change the type from ExternalName to ClusterIP": (trial) =>
    checkTypeChange(trial, external(trial), { type: "ClusterIP", ports: [http] }),
  "Services should be able to change the type from ExternalName to NodePort": (trial) =>
    checkTypeChange(trial, external(trial), { type: "NodePort", ports: [http] }),
  "Services should be able to change the type from ClusterIP to ExternalName": (trial) =>
    checkTypeChange(trial, { type: "ClusterIP", ports: [http] }, external(trial)),
  "Services should be able to change the type from NodePort to ExternalName": (trial) =>
    checkTypeChange(trial, { type: "NodePort", ports: [http] }, external(trial)),
};
