// One of the two clusters of a twin run: it runs the script's commands, and reports what they left.
import { fieldAt, isTerminating, type JsonObject, localPath, objectAt, textAt } from "@keelson/api";
import type { Change } from "@keelson/history";
import { definitionOf } from "../../../../services/apiserver/src/testing/definitions.ts";
import { type Cluster, withCluster } from "../cluster.ts";
import { namespace } from "./applications.ts";
import { emptyOutside, type Observation, observe, type Outside, writeVolumes } from "./observe.ts";
import { externalProvisioner, Operators } from "./operators.ts";
import { type Command, definitionPath, type Script } from "./script.ts";
import type { Client } from "./tools.ts";

/** What a cluster did after the extra command, or after the point where its twin ran that. */
export type Course = {
  /** The outcome of each write of the later commands, with the fields that it changed. */
  readonly later: readonly string[];
  readonly state: Observation;
  readonly next: readonly string[];
  readonly nextState: Observation;
};

/** What the twins of one run have in common. */
export type TwinSetup = {
  readonly seed: number;
  readonly script: Script;
  /** The classes `erased` and `retained` belong to the provisioner of operators.ts, and not to the built-in one. */
  readonly hasExternalVolumes: boolean;
};

/** Starts a cluster, runs the script's earlier commands on it, and then `use`. */
export function withTwin<T>(setup: TwinSetup, use: (twin: Twin) => Promise<T>): Promise<T> {
  return withCluster({ seed: `twins ${setup.seed}`, nodes: 1 }, (cluster) => {
    const twin = new Twin(cluster, setup);
    return new Operators(cluster, twin.outside).during(async () => {
      await twin.prepare();
      return use(twin);
    });
  });
}

/** A cluster and its script. */
export class Twin {
  readonly cluster: Cluster;
  readonly script: Script;
  readonly outside: Outside = emptyOutside();
  readonly #hasExternalVolumes: boolean;
  #sessions = 0;

  constructor(cluster: Cluster, { script, hasExternalVolumes }: TwinSetup) {
    this.cluster = cluster;
    this.script = script;
    this.#hasExternalVolumes = hasExternalVolumes;
  }

  /** Sets the cluster up, and runs the earlier commands. */
  async prepare(): Promise<void> {
    const create = (path: string, body: object): Promise<unknown> => this.cluster.send({ method: "POST", path, body });
    for (const [name, reclaimPolicy] of Object.entries({ kept: "Delete", erased: "Delete", retained: "Retain" }))
      await create("/apis/storage.k8s.io/v1/storageclasses", {
        metadata: { name },
        provisioner: this.#hasExternalVolumes && name !== "kept" ? externalProvisioner : localPath.provisioner,
        reclaimPolicy,
        parameters: { [localPath.keepParameter]: String(name === "kept") },
      });
    await create("/api/v1/namespaces", { metadata: { name: namespace } });
    const definitions = definitionPath.replace(/\/[^/]*$/, "");
    if (this.script.hasWidgets) await create(definitions, definitionOf("widgets", [{}]));
    if (this.script.hasSnapshots === true) for (const one of snapshotDefinitions()) await create(definitions, one);
    await this.settle();
    await this.runAll(this.script.earlier);
    await writeVolumes(this.cluster, this.outside, "written to");
  }

  /** Observes the cluster, runs the next deployments, and observes it again. */
  async finish(later: readonly string[]): Promise<Course> {
    const state = new Map(await this.observe());
    // The Job's first index ends at once, so each pod for it is one more run of finished work.
    const pods = (await this.cluster.api.server.history.catchUp()).forward(0);
    const runs = [...pods].filter(({ ref, type }) => type === "create" && /^batch-0-\w+$/.test(ref.name)).length;
    if (state.has("jobs/batch")) state.set("jobs/batch", { ...state.get("jobs/batch"), runs });
    // It is chance which pods a ReplicaSet removes, so those that later commands have added must not differ.
    await writeVolumes(this.cluster, this.outside, "written to");
    const next = await this.runAll(this.script.next);
    return { later, state, next, nextState: await this.observe() };
  }

  /** Returns the cluster's present state. */
  observe(): Promise<Observation> {
    return observe(this.cluster, this.outside);
  }

  /** Returns the outcome of each write. */
  async runAll(commands: readonly Command[], { hasFields = false } = {}): Promise<readonly string[]> {
    const answers: string[] = [];
    for (const { run, isHelm = false } of commands) {
      const session = { "kubectl-session": String(++this.#sessions) };
      const headers = isHelm ? { "user-agent": "Helm/4.0.0", ...(this.script.helmHasSession && session) } : session;
      const send: Client["send"] = async (method, path, { body, type = "application/json" } = {}) => {
        const since = await this.cluster.api.store.revision();
        const answer = await this.cluster.send({
          user: "ada",
          method,
          path,
          body,
          headers: { ...headers, "content-type": type },
        });
        const changes = method !== "GET" && hasFields ? await this.changes(`since=${since}&by=ada`) : [];
        const fields = changes.flatMap((change) => [change.type, ...change.fields]);
        if (method !== "GET") answers.push(`${method} ${path} ${answer.code} ${fields.join()}`);
        return answer;
      };
      await run({ send, settle: () => this.settle() });
      await this.settle();
    }
    return answers;
  }

  /** Waits until the controllers have nothing left to do. */
  async settle(): Promise<void> {
    const isQuiet = await this.cluster.settle(1_500);
    const { body } = await this.cluster.send({ path: `/api/v1/namespaces/${namespace}` });
    const isDone = !isTerminating(body) || (await this.cluster.settle(10_000));
    if (!isQuiet || !isDone) throw new Error("the cluster does not come to rest");
  }

  /** Calls the history API. */
  async ask(target: string): Promise<JsonObject> {
    const { code, body } = await this.cluster.send({ path: `/apis/history.keelson.io/v1/${target}` });
    if (code !== 200) throw new Error(`${target}: ${textAt(body, "message")}`);
    return objectAt(body);
  }

  /** Returns the changes that the query selects, oldest first. */
  async changes(query: string): Promise<readonly Change[]> {
    return fieldAt(await this.ask(`changes?${query}&all=true&reverse=true&limit=1000`), "items") as unknown as Change[];
  }
}

function snapshotDefinitions(): readonly object[] {
  return Object.entries({ VolumeSnapshot: "Namespaced", VolumeSnapshotContent: "Cluster" }).map(([kind, scope]) => {
    const group = "snapshot.storage.k8s.io";
    const plural = `${kind.toLowerCase()}s`;
    const definition = definitionOf(plural, [{ subresources: { status: {} } }], {
      group,
      scope,
      names: { plural, kind },
    });
    return {
      ...definition,
      metadata: { name: `${plural}.${group}`, annotations: { "api-approved.kubernetes.io": "unapproved" } },
    };
  });
}
