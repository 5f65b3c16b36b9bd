// Whether clients notice a rolling restart: 200 requests a second to a Service, each on a new connection, while all its
// pods are replaced. The pods have no preStop hook and exit at once on SIGTERM.
import { get } from "node:http";
import { setTimeout as sleep } from "node:timers/promises";
import { AppsV1Api, CoreV1Api, type KubeConfig, type V1PodSpec } from "@kubernetes/client-node";
import type { LocalCluster } from "../../e2e/local-cluster.ts";

const requestsPerSecond = 200;
const replicas = 4;
const nodePort = 30_080;
const requestTimeoutMs = 5_000;
/** Load before the restart begins and after it is over. */
const quietMs = 2_000;

export async function rollingRestart(cluster: LocalCluster, config: KubeConfig): Promise<void> {
  await createService(cluster, config);
  await rolledOut(cluster);
  const load = new Load(cluster.report.nodes.flatMap(({ address }) => address ?? []));
  await sleep(quietMs);
  await cluster.kubectl("rollout", "restart", "deployment/rolling");
  await rolledOut(cluster);
  await sleep(quietMs);
  const answers = await load.end();
  const failed = [...answers].filter(([answer]) => answer !== "200");
  const asked = [...answers.values()].reduce((sum, count) => sum + count, 0);
  const kinds = failed.map(([answer, count]) => `${count} ${answer}`).join(", ");
  const failures = failed.reduce((sum, [, count]) => sum + count, 0);
  process.stdout.write(
    `rolling restart of ${replicas} pods: ${failures} of ${asked} requests failed${kinds === "" ? "" : `: ${kinds}`}\n`,
  );
}

async function createService(cluster: LocalCluster, config: KubeConfig): Promise<void> {
  const labels = { app: "rolling" };
  const image = cluster.report.sample?.image ?? "";
  const spec: V1PodSpec = {
    containers: [{ name: "web", image, readinessProbe: { httpGet: { port: 80 }, periodSeconds: 1 } }],
  };
  await config.makeApiClient(AppsV1Api).createNamespacedDeployment({
    namespace: "default",
    body: {
      metadata: { name: "rolling" },
      spec: { replicas, selector: { matchLabels: labels }, template: { metadata: { labels }, spec } },
    },
  });
  await config.makeApiClient(CoreV1Api).createNamespacedService({
    namespace: "default",
    body: {
      metadata: { name: "rolling" },
      spec: { type: "NodePort", selector: labels, ports: [{ port: 80, nodePort }] },
    },
  });
}

async function rolledOut(cluster: LocalCluster): Promise<void> {
  const { code, err } = await cluster.kubectl("rollout", "status", "deployment/rolling", "--timeout=180s");
  if (code !== 0) throw new Error(err);
}

/** Asks all nodes in turn until it is told to end. */
class Load {
  readonly #answers = new Map<string, number>();
  readonly #asking = new Set<Promise<void>>();
  readonly #loop: Promise<void>;
  readonly #end = new AbortController();

  constructor(addresses: readonly string[]) {
    this.#loop = this.#run(addresses);
  }

  /** How often each answer came. */
  async end(): Promise<ReadonlyMap<string, number>> {
    this.#end.abort();
    await this.#loop;
    await Promise.all(this.#asking);
    return this.#answers;
  }

  async #run(addresses: readonly string[]): Promise<void> {
    for (let asked = 0; !this.#end.signal.aborted; asked++) {
      const one = ask(`http://${addresses[asked % addresses.length]}:${nodePort}/`).then((answer) => {
        this.#answers.set(answer, (this.#answers.get(answer) ?? 0) + 1);
        this.#asking.delete(one);
      });
      this.#asking.add(one);
      // No faster to make up for lost time: a machine that is busy for a moment would count as a burst of clients.
      await sleep(1_000 / requestsPerSecond);
    }
  }
}

/** The status, or the code of the error. */
function ask(url: string): Promise<string> {
  return new Promise((resolve) => {
    const call = get(url, { agent: false, timeout: requestTimeoutMs }, (response) => {
      response.resume();
      response.on("end", () => resolve(String(response.statusCode)));
      response.on("error", (error: NodeJS.ErrnoException) => resolve(error.code ?? error.message));
    });
    call.on("timeout", () => call.destroy(new Error("no answer in time")));
    call.on("error", (error: NodeJS.ErrnoException) => resolve(error.code ?? error.message));
  });
}
