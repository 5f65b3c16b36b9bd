// Measures the CPU time that one kubelet's requests cost an API server and its store, in a small cluster and in one ten
// times as large. Each node watches its own pods with its own credentials, unlike the simulated nodes of `bench
// cluster`.
import { rmSync } from "node:fs";
import { parseArgs } from "node:util";
import { temporaryDirectory } from "../e2e/local-cluster.ts";
import { type Answer, type ApiClient, asNode } from "./apiserver/client.ts";
import { podStatus } from "./apiserver/objects.ts";
import { repeat } from "./apiserver/repeat.ts";
import { startServer } from "./apiserver/servers.ts";

const options = {
  nodes: { type: "string", default: "200,2000" },
  "pods-per-node": { type: "string", default: "10" },
  requests: { type: "string", default: "2000" },
} as const;

const core = "/api/v1/namespaces/default";
const podsOf = (node: string): string => `/api/v1/pods?fieldSelector=spec.nodeName%3D${node}`;

type Request = (client: ApiClient, pod: number, node: string) => Promise<Answer>;

const requests: Readonly<Record<string, Request>> = {
  "list its pods": (client, _pod, node) => client.ask("GET", podsOf(node), undefined, asNode(node)),
  "get a config map of a pod": (client, _pod, node) =>
    client.ask("GET", `${core}/configmaps/settings`, undefined, asNode(node)),
  "report a pod's status": (client, pod, node) =>
    client.ask("PATCH", `${core}/pods/pod-${pod}/status`, podStatus(Math.round(performance.now())), asNode(node)),
};

export async function kubelets(args: readonly string[]): Promise<void> {
  const { values } = parseArgs({ args: [...args], options });
  for (const nodes of values.nodes.split(",").map(Number))
    await measure({ nodes, pods: nodes * Number(values["pods-per-node"]), count: Number(values.requests) });
}

async function measure({ nodes, pods, count }: Readonly<Record<"nodes" | "pods" | "count", number>>): Promise<void> {
  const directory = temporaryDirectory("kubelets");
  const { client, cpu, memoryMb, stop } = await startServer("keelson", directory, 27_400, {
    "authorization-mode": "Node,RBAC",
  });
  const nodeOf = (pod: number): string => `node-${pod % nodes}`;
  try {
    await client.ask("POST", `${core}/configmaps`, { metadata: { name: "settings" } });
    await repeat(pods, (pod) => client.ask("POST", `${core}/pods`, podOn(nodeOf(pod), pod)));
    for (let node = 0; node < nodes; node++) await client.follow(`${podsOf(nodeOf(node))}&watch=true`, () => undefined);
    process.stdout.write(`${nodes} nodes that watch, ${pods} pods; the API server has ${memoryMb().toFixed(0)} MB\n`);
    for (const [name, request] of Object.entries(requests)) {
      const send = (index: number): Promise<Answer> => {
        const pod = (index * 7_919) % pods;
        return request(client, pod, nodeOf(pod));
      };
      await repeat(count, send); // until its path is compiled
      const before = cpu();
      await repeat(count, (index) => send(count + index));
      process.stdout.write(`  ${name.padEnd(28)} ${(((cpu() - before) * 1000) / count).toFixed(2)} ms of CPU\n`);
    }
  } finally {
    await stop();
    rmSync(directory, { recursive: true, force: true });
  }
}

function podOn(nodeName: string, index: number): object {
  const containers = [{ name: "web", image: `web:${index % 13}`, envFrom: [{ configMapRef: { name: "settings" } }] }];
  return { metadata: { name: `pod-${index}`, labels: { app: `app-${index % 97}` } }, spec: { nodeName, containers } };
}
