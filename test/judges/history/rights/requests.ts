// A random request for each route of the history and the logs. `rights.test.ts` compares these tables with the routers'.
import type { Prng } from "@keelson/base";
import { ClusterScope } from "@keelson/change-feed";
import { logTimeOf } from "@keelson/logs";
import { encodeContinue } from "@keelson/rest";
import type { TestRequest } from "../../../../services/apiserver/src/testing/test-server.ts";
import type { Activity, Target } from "./activity.ts";
import { idOf, pathOf } from "./resources.ts";
import type { Caller, World } from "./world.ts";

type Query = Readonly<Record<string, string | number | boolean | undefined>>;

/** What a list or watch asks for. An empty namespace, name or node stands for all. */
export type PastRead = Target & { readonly node: string; readonly revision: number; readonly isExact: boolean };

export type PastRequest = TestRequest & { readonly read?: PastRead };

export type RequestGenerator = (choices: Choices) => PastRequest;

/** Random parts of requests. Most are about something that happened. */
export class Choices {
  readonly prng: Prng;
  readonly caller: Caller;
  readonly world: World;
  readonly activity: Activity;
  readonly #readable: ReadonlySet<number>;

  /** `readable` has the revisions that the caller may list. */
  constructor(world: World, activity: Activity, caller: Caller, readable: ReadonlySet<number>) {
    this.#readable = readable;
    this.prng = world.prng;
    this.world = world;
    this.activity = activity;
    this.caller = caller;
  }

  maybe<T>(value: T, chance = 0.3): T | undefined {
    return this.prng.chance(chance) ? value : undefined;
  }

  target(resource?: string): Target {
    const written = this.#someWrites().filter((one) => resource === undefined || one.resource.resource === resource);
    return written.length > 0 && this.prng.chance(0.9) ? this.prng.pick(written) : this.activity.anyTarget(resource);
  }

  /** Half of the time only those that the caller may read: their answers lead on to other objects. */
  #someWrites(): Activity["written"] {
    const readable = this.activity.written.filter(({ revision }) => this.#readable.has(revision));
    return readable.length > 0 && this.prng.chance(0.5) ? readable : this.activity.written;
  }

  namespace(): string {
    return this.prng.pick(this.activity.namespaces);
  }

  revision(): number {
    return this.prng.pick(this.#someWrites()).revision + (this.prng.chance(0.2) ? -1 : 0);
  }

  object(resource?: string): Query {
    if (resource === undefined && this.prng.chance(0.1)) return { object: `namespaces/${this.namespace()}` };
    const target = this.target(resource);
    return { object: `${idOf(target.resource)}/${target.name}`, namespace: target.namespace };
  }

  /** A resource or everything, in one namespace or in all. */
  collection(): Query {
    return { object: this.maybe(idOf(this.target().resource), 0.5), namespace: this.maybe(this.namespace(), 0.5) };
  }

  scope(): Query {
    return this.prng.chance(0.4) ? this.object() : this.collection();
  }

  until(): Query {
    return { until: this.maybe(this.revision(), 0.25), showSecrets: this.maybe(true, 0.6) };
  }

  page(): Query {
    const limit = this.prng.pick([1, 3, 30]);
    return { ...this.until(), since: this.maybe(this.revision()), limit, continue: this.maybe(this.revision(), 0.1) };
  }

  filters(): Query {
    const by = this.prng.pick(this.activity.written).author;
    const flags = { all: this.maybe(true, 0.6), patch: this.maybe(true, 0.6), timeout: this.maybe("30s", 0.1) };
    return { by: this.maybe(by, 0.1), labelSelector: this.maybe("app=web", 0.2), ...flags };
  }
}

function withQuery(path: string, query: Query): string {
  const given = Object.entries(query).filter(([, value]) => value !== undefined);
  return `${path}?${given.map(([name, value]) => `${name}=${encodeURIComponent(String(value))}`).join("&")}`;
}

function history(resource: string, query: Query = {}, method = "GET"): TestRequest {
  return { method, path: withQuery(`/apis/history.keelson.io/v1/${resource}`, query) };
}

export const historyRequests: Readonly<Record<string, RequestGenerator>> = {
  "list changes": (some) =>
    history("changes", { ...some.scope(), ...some.page(), ...some.filters(), reverse: some.maybe(true) }),
  "watch changes": (some) =>
    history("changes", { ...some.scope(), ...some.filters(), since: some.revision(), showSecrets: true, watch: true }),
  "watch feed": (some) => {
    const { resource, namespace } = some.target();
    const scope = { kinds: some.maybe(idOf(resource), 0.9), namespaces: some.maybe(namespace || undefined, 0.8) };
    const showSecrets = some.maybe(true, 0.4);
    // A cursor is no secret: anybody can put another revision into theirs.
    const selection = { kinds: scope.kinds?.split(","), namespaces: scope.namespaces?.split(","), showSecrets };
    const { fingerprint } = new ClusterScope(some.world.api.server.kinds(), selection);
    const cursor = some.maybe(`1.0.${fingerprint}.${some.revision()}.${some.prng.pick(["s", "c"])}`, 0.7);
    return history("feed", { ...scope, showSecrets, cursor, watch: true });
  },
  "get changes": (some) => history(`changes/${some.revision()}`, some.until()),
  "get revisions": (some) =>
    history(`revisions/${some.maybe("5m") ?? some.revision()}`, {
      start: some.maybe(true),
      ...some.maybe({ all: true, ...some.collection() }),
    }),
  "list diffs": (some) =>
    history("diffs", { ...some.scope(), ...some.page(), since: some.revision(), all: some.maybe(true) }),
  "list blames": (some) => history("blames", { ...some.object(), ...some.until(), all: some.maybe(true) }),
  "list explanations": (some) =>
    history("explanations", {
      ...some.object(some.maybe(some.prng.pick(["pods", "deployments", "services"]), 0.6)),
      ...some.until(),
      field: some.maybe(some.prng.pick(["own", "key"]), 0.2),
    }),
  "list diagnoses": (some) =>
    history("diagnoses", {
      ...some.object(some.prng.pick(["pods", "pods", "deployments", "services"])),
      ...some.until(),
      said: some.maybe("error: own key"),
    }),
  "list undoplans": (some) =>
    history("undoplans", {
      ...(some.prng.chance(0.6) ? { revision: some.revision() } : { ...some.object(), to: some.revision() }),
      showSecrets: some.maybe(true, 0.8),
      deleteData: some.maybe(true, 0.5),
    }),
  "list events": (some) =>
    history("events", {
      ...(some.prng.chance(0.3) ? some.object("pods") : { namespace: some.maybe(some.namespace(), 0.5) }),
      ...some.page(),
      text: some.maybe("warning"),
    }),
  "list states": (some) =>
    history("states", { ...some.collection(), ...some.until(), limit: some.prng.pick([1, 3, 30]) }),
  "list records": (some) => history("records", { ...some.scope(), ...some.page() }),
  "list usage": (some) =>
    history("usage", {
      object: some.prng.pick(["pods", "pods", "nodes", `pods/${some.target("pods").name}`]),
      namespace: some.namespace(),
      since: "2h",
      points: some.prng.pick([3, 60]),
    }),
  "list scrapetargets": () => history("scrapetargets"),
  "list problems": () => history("problems"),
  "list incidents": () => history("incidents"),
  "list retention": () => history("retention"),
  "list tags": () => history("tags"),
  "create tags": (some) =>
    history("tags", { name: some.prng.pick(["a", "b"]), at: some.revision(), keepSecrets: some.maybe(true) }, "POST"),
  "delete tags": (some) => history(`tags/${some.prng.pick(["a", "b"])}`, {}, "DELETE"),
  "create erasures": (some) =>
    history("erasures", { ...some.object(some.maybe("secrets", 0.7)), dryRun: some.maybe(true) }, "POST"),
};

export const logRequests: Readonly<Record<string, RequestGenerator>> = {
  "list lines": (some) => {
    const { namespace, name } = some.target("pods");
    const nowMs = some.world.clock.wallMs();
    const query = {
      pod: some.maybe(name, 0.5),
      uid: some.maybe("unknown", 0.05),
      container: some.maybe("app"),
      workload: some.maybe(`replicaset/${some.target("replicasets").name}`, 0.1),
      labelSelector: some.maybe("app=web", 0.2),
      grep: some.maybe("^zq"),
      tail: some.maybe(3),
      limit: some.maybe(3),
      timeout: some.maybe("30s", 0.1),
      since: some.maybe(logTimeOf(nowMs - 600_000)),
      ...(some.prng.chance(0.3) ? { follow: true } : { until: some.maybe(logTimeOf(nowMs)) }),
    };
    return { path: withQuery(`/apis/logs.keelson.io/v1/namespaces/${namespace}/lines`, query) };
  },
  // Under the name of a pod that the caller may not know to exist, and without its UID.
  "create nodes/chunks": (some) => {
    const { namespace, name: pod } = some.target("pods");
    const node = /^system:node:(.+)$/.exec(some.caller.commonName)?.[1] ?? some.target("nodes").name;
    const run = { namespace, pod, uid: "", container: "app", restart: 0, resourceVersion: String(some.revision()) };
    const chunks = [{ ...run, lines: `${logTimeOf(some.world.clock.wallMs())} o forged\n` }];
    return { method: "POST", path: `/apis/logs.keelson.io/v1/nodes/${node}/chunks`, body: { chunks } };
  },
};

/** The requests of the ordinary API that serve the past. */
export const pastRequests: Readonly<Record<string, RequestGenerator>> = {
  "get pods/log": (some) => {
    const { resource, namespace, name } = some.target("pods");
    return { path: withQuery(`${pathOf(resource, namespace, name)}/log`, { previous: some.maybe(true, 0.1) }) };
  },
  "get pods for kubectl logs": (some) => {
    const { resource, namespace, name } = some.target("pods");
    return { path: pathOf(resource, namespace, name), headers: { "kubectl-command": "kubectl logs" } };
  },
  "list at a revision": (some) =>
    pastRead(some, true, (resourceVersion) => ({ resourceVersion, resourceVersionMatch: "Exact" })),
  "resume a list": (some) => pastRead(some, false, (resourceVersion) => ({ resourceVersion, limit: 30 })),
  "make up a continue token": (some) => {
    const isExact = some.prng.chance(0.5);
    return pastRead(some, isExact, (revision) => ({ continue: encodeContinue({ revision, start: "a", isExact }) }));
  },
  "watch from a revision": (some) => {
    const options = some.maybe({
      sendInitialEvents: false,
      resourceVersionMatch: "NotOlderThan",
      allowWatchBookmarks: true,
    });
    return pastRead(some, false, (resourceVersion) => ({ resourceVersion, watch: true, ...options }));
  },
  // It must get the present, whatever revision it names.
  "watch a list": (some) => {
    const options = { sendInitialEvents: true, resourceVersionMatch: "NotOlderThan", allowWatchBookmarks: true };
    const { path, read } = pastRead(some, false, (resourceVersion) => ({ resourceVersion, watch: true, ...options }));
    return { path, read: { ...read, revision: some.world.revision } };
  },
};

/** Of a resource in a namespace or in all, of one name, or by a kubelet of its own pods. */
function pastRead(some: Choices, isExact: boolean, at: (revision: number) => Query): { path: string; read: PastRead } {
  const own = /^system:node:(.+)$/.exec(some.caller.commonName)?.[1];
  const target = some.target(some.maybe(own === undefined ? "secrets" : "pods", 0.4));
  const { resource } = target;
  const node = resource.resource === "pods" ? (own ?? "") : "";
  // What a kubelet may read by name depends on its pods, which earlier-rights.ts does not follow.
  const name = own === undefined ? (some.maybe(target.name) ?? "") : "";
  const namespace = some.maybe("", 0.2) ?? target.namespace;
  const fieldSelector = name === "" ? node && `spec.nodeName=${node}` : `metadata.name=${name}`;
  const revision = some.revision();
  const path = withQuery(pathOf(resource, namespace), { ...at(revision), fieldSelector: fieldSelector || undefined });
  return { path, read: { resource, namespace, name, node, revision, isExact } };
}
