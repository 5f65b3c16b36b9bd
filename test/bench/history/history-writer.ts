// Writes the history of a busy cluster straight to the store: people change images, controllers replace pods, kubelets
// report, and nodes renew their Leases.
import { createPrng, utf8 } from "@keelson/base";
import type { EtcdClient, WriteCause } from "@keelson/feeds";

/** With as many writers as this, each makes 1 % of the changes. */
const apps = 99;
const controller = "system:kube-controller-manager";

export class HistoryWriter {
  readonly #store: EtcdClient;
  readonly #revisions = new Map<string, number>();
  #latest = 0;
  #rollouts = 0;

  constructor(store: EtcdClient) {
    this.#store = store;
  }

  /** One writer for each application, and one for the object that changes most. */
  async writeUntil(revision: number): Promise<void> {
    const until = async (step: () => Promise<void>): Promise<void> => {
      while (this.#latest < revision) await step();
    };
    await Promise.all([
      ...Array.from({ length: apps }, (_, app) => until(() => this.#rollOut(app))),
      until(() => this.#annotateHot()),
    ]);
  }

  async #rollOut(app: number): Promise<void> {
    const [name, rollout] = [`app-${app}`, ++this.#rollouts];
    const prng = createPrng(`rollout ${rollout}`);
    const person = { actor: `user-${prng.below(20)}`, agent: "kubectl/v1.34.0", session: `session-${rollout}` };
    const deployment = (ready: number): object => deploymentOf(name, `web:${rollout}`, ready);
    const change = await this.#write(`deployments/default/${name}`, deployment(0), person);
    for (let replica = 0; replica < 3; replica++) {
      const pod = `${name}-${rollout}-${replica}`;
      const node = { actor: `system:node:node-${app}`, subresource: "status" };
      let parent = await this.#write(`pods/default/${pod}`, podOf(pod, ""), {
        actor: controller,
        parent: change,
        why: "3 replicas wanted",
      });
      for (const phase of ["Pending", "Running"])
        parent = await this.#write(`pods/default/${pod}`, podOf(pod, phase), { ...node, parent });
      await this.#write(`deployments/default/${name}`, deployment(replica + 1), {
        actor: controller,
        subresource: "status",
        parent,
      });
      for (let renewal = prng.below(12); renewal >= 0; renewal--) {
        const lease = {
          kind: "Lease",
          apiVersion: "coordination.k8s.io/v1",
          metadata: { name: `node-${app}` },
          spec: { leaseTransitions: renewal },
        };
        await this.#write(`leases/kube-node-lease/node-${app}`, lease, { actor: node.actor });
      }
      await this.#write(`pods/default/${pod}`, undefined, { actor: controller, parent });
    }
  }

  async #annotateHot(): Promise<void> {
    const hot = deploymentOf("hot", "web:1", 3, String(this.#latest));
    await this.#write("deployments/default/hot", hot, { actor: "system:serviceaccount:ci:deployer" });
  }

  async #write(path: string, object: object | undefined, cause: WriteCause): Promise<number> {
    const key = `/registry/${path}`;
    const expected = this.#revisions.get(key) ?? 0;
    const options = { cause: { ...cause, request: `request-${this.#latest}-${path}`.slice(0, 36), at: Date.now() } };
    const value = utf8(JSON.stringify(object ?? null));
    const { ok, revision } = await (object === undefined
      ? this.#store.delete(key, expected, options)
      : expected === 0
        ? this.#store.create(key, value, options)
        : this.#store.update(key, value, expected, options));
    if (!ok) throw new Error(`${key} was changed by another writer`);
    if (object === undefined) this.#revisions.delete(key);
    else this.#revisions.set(key, revision);
    this.#latest = Math.max(this.#latest, revision);
    return revision;
  }
}

function deploymentOf(name: string, image: string, ready: number, note = ""): object {
  const labels = { app: name };
  return {
    kind: "Deployment",
    apiVersion: "apps/v1",
    metadata: { name, namespace: "default", uid: name, annotations: { note } },
    spec: {
      replicas: 3,
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec: { containers: [{ name: "web", image }] } },
    },
    status: { replicas: 3, updatedReplicas: ready, availableReplicas: ready },
  };
}

function podOf(name: string, phase: string): object {
  const spec = { containers: [{ name: "web", image: "web" }] };
  return { kind: "Pod", apiVersion: "v1", metadata: { name, namespace: "default" }, spec, status: { phase } };
}
