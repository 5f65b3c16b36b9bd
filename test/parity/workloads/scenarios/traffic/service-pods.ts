// Services in front of real pods: source addresses, traffic policies, and pods that terminate.
import type { Context, Scenario } from "../../scenario.ts";
import { sh } from "../../manifests.ts";
import { addressOf, fetchFrom, webPod, webPods, webServer } from "./support/pods.ts";
import { ask, nodePort, proxiesSynced } from "./support/proxy.ts";
import { createService, hostAddress } from "./support/servers.ts";
import { distinct, settle } from "./support/settle.ts";

const selector = { app: "web" };
/** Seconds to wait for an answer that is expected. */
const patience = 30;
const askClient = "GET /cgi-bin/client HTTP/1.0\r\n\r\n";

async function endpointsReady(t: Context, count: number): Promise<void> {
  await t.untilAll(
    "EndpointSlice",
    (slices) =>
      slices
        .flatMap(({ endpoints }) => endpoints ?? [])
        .filter(({ conditions, targetRef }) => targetRef && conditions?.ready).length === count,
  );
  await proxiesSynced(t);
}

export const scenarios: readonly Scenario[] = [
  {
    name: "service pods: the source address from a pod, from itself and from outside",
    fields: ["Service.spec.externalTrafficPolicy"],
    run: async (t) => {
      const [server, client] = await webPods(t, "server", "client");
      const service = await createService(t, "web", { type: "NodePort", selector: { name: "server" } });
      const names = new Map([
        [hostAddress(t), "outside"],
        ...[server, client].map((pod) => [pod && addressOf(pod), pod?.metadata.name] as const),
      ]);
      const who = (answer: string): string => names.get(answer) ?? (/^\d/.test(answer) ? "a node" : answer);
      const url = `${service.spec?.clusterIP}/cgi-bin/client`;
      const fromOutside = (): Promise<string[]> =>
        Promise.all(([0, 1] as const).map(async (node) => who(await ask(nodePort(t, service, node), askClient))));
      await endpointsReady(t, 1);
      t.observe("cluster IP", [
        who(await fetchFrom(t, "client", url, patience)),
        who(await fetchFrom(t, "server", url, patience)),
      ]);
      t.observe("node ports", await fromOutside());
      await t.patch("Service", "web", { spec: { externalTrafficPolicy: "Local" } });
      await proxiesSynced(t);
      t.observe("node ports with Local", await fromOutside());
      const { host, port } = nodePort(t, service, 1);
      t.observe(
        "from a pod to a node without endpoints",
        who(await fetchFrom(t, "client", `${host}:${port}/cgi-bin/client`, patience)),
      );
      t.observe(
        "from that node",
        (await t.onNode("node-2", `timeout ${patience} busybox wget -qO- ${host}:${port}`)).out,
      );
    },
  },
  {
    name: "service pods: a named target port has its own number in each pod, and the selector changes",
    fields: ["Service.spec.selector", "Service.spec.ports.targetPort"],
    run: async (t) => {
      const serving = (port: number): object => ({
        containers: [webServer([port], { ports: [{ name: "web", containerPort: port }] })],
      });
      await Promise.all([webPod(t, "a", serving(8_001)), webPod(t, "b", serving(8_002))]);
      const service = await createService(t, "web", {
        type: "NodePort",
        selector,
        ports: [{ port: 80, targetPort: "web" }],
      });
      await endpointsReady(t, 2);
      t.observe("both", await distinct(() => ask(nodePort(t, service))));
      await t.patch("Service", "web", { spec: { selector: { name: "b" } } });
      await endpointsReady(t, 1);
      t.observe("one", await distinct(() => ask(nodePort(t, service))));
    },
  },
  {
    name: "service pods: PreferSameNode",
    fields: ["Service.spec.trafficDistribution"],
    run: async (t) => {
      await webPods(t, "a", "b");
      const service = await createService(t, "web", {
        type: "NodePort",
        selector,
        trafficDistribution: "PreferSameNode",
      });
      const answers = (): Promise<unknown> =>
        Promise.all(([0, 1] as const).map((node) => distinct(() => ask(nodePort(t, service, node)))));
      await endpointsReady(t, 2);
      t.observe("by node", await answers());
      await t.patch("Service", "web", { spec: { trafficDistribution: null } });
      await settle(
        t,
        "without it",
        [
          ["a", "b"],
          ["a", "b"],
        ],
        answers,
      );
    },
  },
  {
    name: "service pods: PreferClose follows the zone labels of nodes",
    alone: true,
    slow: true,
    run: async (t) => {
      const setZones = async (...zones: readonly (string | null)[]): Promise<void> => {
        for (const [at, { name }] of t.nodes.entries())
          await t.patch("Node", name, { metadata: { labels: { "topology.kubernetes.io/zone": zones[at] } } });
      };
      t.atEnd(() => setZones(null, null));
      await setZones("east", "west");
      await webPods(t, "a", "b");
      const service = await createService(t, "web", { type: "NodePort", selector, trafficDistribution: "PreferClose" });
      await settle(t, "by node", [["a"], ["b"]], () =>
        Promise.all(([0, 1] as const).map((node) => distinct(() => ask(nodePort(t, service, node))))),
      );
      const [slice] = await t.list("EndpointSlice");
      t.observe("hints", slice?.endpoints.map(({ zone, hints }) => JSON.stringify({ zone, hints })).sort());
    },
  },
  {
    name: "service pods: the last pod serves while it terminates",
    slow: true,
    run: async (t) => {
      const container = webServer(
        [80],
        { readinessProbe: { exec: sh("true"), periodSeconds: 1 } },
        "while [ ! -e /tmp/go ]; do sleep 1; done; exit 0",
      );
      await webPod(t, "p", { terminationGracePeriodSeconds: 120, containers: [container] });
      const address = nodePort(t, await createService(t, "web", { type: "NodePort", selector }));
      await endpointsReady(t, 1);
      await t.delete("Pod", "p");
      await endpointsReady(t, 0);
      t.observe(
        "conditions",
        (await t.list("EndpointSlice", "kubernetes.io/service-name=web"))[0]?.endpoints[0]?.conditions,
      );
      t.observe("terminating", await ask(address));
      await t.sh("p", "touch /tmp/go");
      await settle(t, "gone", "refused", () => ask(address));
    },
  },
  {
    name: "service pods: a Service, its name and a policy after a restart of the nodes",
    restarts: "node",
    slow: true,
    run: async (t) => {
      await webPods(t, "open", "client", "closed");
      await createService(t, "open", { selector: { name: "open" } });
      await createService(t, "closed", { selector: { name: "closed" } });
      await t.create({
        kind: "NetworkPolicy",
        metadata: { name: "p" },
        spec: { podSelector: { matchLabels: { name: "closed" } } },
      });
      const answers = async (): Promise<string[]> => [
        await fetchFrom(t, "client", "open"),
        await fetchFrom(t, "client", "closed"),
      ];
      await settle(t, "before", ["open", "timeout"], answers);
      await t.restart();
      for (const name of ["open", "client", "closed"])
        await t.until("Pod", name, ({ status }) =>
          status?.containerStatuses?.some(({ ready, restartCount }) => ready && restartCount),
        );
      await settle(t, "after", ["open", "timeout"], answers);
    },
  },
];
