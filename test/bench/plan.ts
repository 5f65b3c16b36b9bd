// `keelson plan` on clusters of two sizes: the whole command, from its start to its report. The cluster is an API server in
// this process, with one Service for each Deployment of ten pods, and one node for each fifty pods in five zones.
import { execFile } from "node:child_process";
import { once } from "node:events";
import { rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import { parseArgs } from "node:util";
import type { HttpHeaders } from "@keelson/ports";
import type { Report } from "@keelson/plan/report";
import {
  budget,
  deployment,
  type Manifest,
  manifest,
  type MemoryCluster,
  node,
  patched,
  service,
  startMemoryCluster,
} from "@keelson/plan/testing";
import { compileCache, ensureBundles, mainOf, ownModulesFlag } from "@keelson/supervisor";
import { temporaryDirectory } from "../e2e/local-cluster.ts";
import { recording } from "./recording.ts";

type Measured = {
  readonly seconds: number;
  readonly cpuSeconds: number;
  readonly memoryMb: number;
  readonly pods: number;
};

const [podsPerDeployment, deploymentsPerNamespace, podsPerNode, zones] = [10, 20, 50, 5];

export async function plan(args: readonly string[]): Promise<void> {
  const { values } = parseArgs({ args: [...args], options: { pods: { type: "string", default: "10000" } } });
  await ensureBundles();
  const pods = Number(values.pods);
  const [small, large] = [await measureAll(pods / 10), await measureAll(pods)];
  for (const [name, one] of large) {
    const ratio = (figure: keyof Measured): string => (one[figure] / (small.get(name) as Measured)[figure]).toFixed(1);
    process.stdout.write(
      `${name}: ten times the pods take ${ratio("seconds")} times the time, ${ratio("cpuSeconds")} times the CPU\n`,
    );
  }
  await recording([`--pods=${pods}`]);
}

function applications(pods: number, image: string): readonly Manifest[] {
  return Array.from({ length: pods / podsPerDeployment }, (_, index) => {
    const [name, namespace] = [`app-${index}`, `team-${Math.floor(index / deploymentsPerNamespace)}`];
    const own = [deployment(name, podsPerDeployment, { image }), service(name), budget(name, { maxUnavailable: 1 })];
    const first = index % deploymentsPerNamespace === 0 ? [manifest("v1 Namespace", namespace)] : [];
    return [...first, ...own.map((one) => patched(one, { metadata: { namespace } }))];
  }).flat();
}

async function measureAll(pods: number): Promise<ReadonlyMap<string, Measured>> {
  const nodes = Array.from({ length: pods / podsPerNode }, (_, index) =>
    node(`node-${index}`, `zone-${index % zones}`, "16"),
  );
  const cluster = await startMemoryCluster([...nodes, ...applications(pods, "app:1")], Date.now() - 3_600_000);
  const directory = temporaryDirectory("plan");
  const server = await serve(cluster);
  try {
    const kubeconfig = join(directory, "kubeconfig");
    const address = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
    const entries = `clusters: [{name: c, cluster: {server: "${address}"}}], users: [{name: u, user: {token: t}}]`;
    writeFileSync(
      kubeconfig,
      `{current-context: c, contexts: [{name: c, context: {cluster: c, user: u}}], ${entries}}`,
    );
    const release = join(directory, "release.json");
    writeFileSync(
      release,
      JSON.stringify({
        apiVersion: "v1",
        kind: "List",
        items: applications(Math.max(podsPerDeployment, pods / 50), "app:2"),
      }),
    );
    const changes = {
      "apply a new image to 2 % of the pods": ["-f", release],
      "drain one node": ["drain", "node-0"],
      "lose one of five zones": ["lose", "zone-0"],
    };
    const measured = new Map<string, Measured>();
    for (const [name, words] of Object.entries(changes)) {
      const one = await measure([...words, `--kubeconfig=${kubeconfig}`]);
      const figures = `${one.seconds.toFixed(1)} s, ${one.cpuSeconds.toFixed(1)} s CPU, ${one.memoryMb} MB`;
      process.stdout.write(`${pods} pods, ${name} (${one.pods} restarted): ${figures}\n`);
      measured.set(name, one);
    }
    return measured;
  } finally {
    server.close();
    rmSync(directory, { recursive: true });
  }
}

async function serve({ send }: MemoryCluster): Promise<ReturnType<typeof createServer>> {
  const server = createServer(async (request, response) => {
    const { method = "GET", url: target = "/" } = request;
    const { authorization: _token, ...headers } = request.headers as HttpHeaders;
    const answer = await send({ method, target, headers, body: await buffer(request) });
    response.writeHead(answer.status, answer.headers).end(await buffer(answer.body));
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  return server;
}

/** One simulation at either size: by default the small cluster would get several, which would flatter the ratio. */
function measure(words: readonly string[]): Promise<Measured> {
  const command = [process.execPath, ownModulesFlag, mainOf("cli"), "plan", ...words, "--runs=1", "--json"];
  const options = { maxBuffer: 1 << 28, env: { ...process.env, NODE_COMPILE_CACHE: compileCache } };
  return new Promise((resolve, reject) => {
    execFile("time", ["--format=%e %U %S %M", ...command], options, (error, stdout, stderr) => {
      if (error !== null) return reject(new Error(`${stdout.slice(0, 2_000)}${stderr}`, { cause: error }));
      const [seconds = 0, user = 0, system = 0, memoryKb = 0] = stderr.trim().split(" ").map(Number);
      const pods = (JSON.parse(stdout) as Report).pods.reduce((sum, { restarted }) => sum + restarted, 0);
      resolve({ seconds, cpuSeconds: user + system, memoryMb: Math.round(memoryKb / 1024), pods });
    });
  });
}
