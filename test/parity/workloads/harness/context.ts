// The `Context` of one scenario on one cluster.
import { setTimeout as sleep } from "node:timers/promises";
import type { Event } from "@keelson/api";
import { type Api, ApiError } from "../../../interop/conformance/framework/api.ts";
import { runCommand } from "../../../e2e/local-cluster.ts";
import { shell } from "../manifests.ts";
import { isFinished, isReady } from "../pod-state.ts";
import type { AnyObject, Context, Manifest, ObjectOf, Ran, SeenEvent, Side } from "../scenario.ts";
import type { ClusterClock } from "./cluster-clock.ts";
import { type Cluster, nodes } from "./clusters.ts";
import { masked } from "./masks.ts";
import type { Watches } from "./watches.ts";

/** What all scenarios on a cluster share. */
export type Shared = Pick<Context, "importImage" | "testImage"> & {
  readonly side: Side;
  readonly cluster: Cluster;
  readonly clock: ClusterClock;
  readonly api: Api;
  readonly watches: Watches;
};

/** What belongs to one run of a scenario. */
export type Own = Pick<Context, "namespace" | "signal" | "restart"> & {
  readonly observations: Record<string, unknown>;
  readonly cleanUps: (() => unknown)[];
  /** Descriptions of the pending waits, for the report of a timeout. */
  readonly waits: Set<{ readonly what: string }>;
};

const pollMs = 500;

export function createContext(shared: Shared, own: Own): Context {
  const { side, api, cluster, importImage, testImage } = shared;
  const { namespace, signal, restart, observations, cleanUps } = own;
  const objects = objectCalls(shared, own);
  const exec = async (pod: string, script: string, container?: string): Promise<Ran> => {
    const name = container ?? (await objects.get("Pod", pod)).spec?.containers[0]?.name;
    const command = ["sh", "-c", script].map((word) => `command=${encodeURIComponent(word)}`).join("&");
    const path = `${objects.path("Pod", pod)}/exec?stdout=true&stderr=true&container=${name}&${command}`;
    return execResult(await api.socket(path, "v4.channel.k8s.io"));
  };
  return {
    ...objects,
    ...waitCalls(shared, own),
    namespace,
    side,
    nowMs: () => shared.clock.nowMs,
    nodes,
    api,
    kubeconfig: cluster.kubeconfig,
    signal,
    restart,
    importImage,
    testImage,
    exec,
    observe: (name, value) => {
      if (Object.hasOwn(observations, name)) throw new Error(`"${name}" is observed twice`);
      observations[name] = masked(value);
    },
    pod: (name, spec = {}, metadata = {}) =>
      objects.create({
        kind: "Pod",
        metadata: { name, ...metadata },
        spec: { terminationGracePeriodSeconds: 1, containers: [shell("main")], ...spec },
      }),
    sh: async (pod, script, container) => {
      const { code, out, err } = await exec(pod, script, container);
      if (code !== 0) throw new Error(`"${script}" in ${pod} exited with ${code}: ${err}`);
      return out.trim();
    },
    logs: (pod, query = {}) => {
      const options = Object.entries(query).map(([key, value]) => `${key}=${encodeURIComponent(value)}`);
      return api.text(`${objects.path("Pod", pod)}/log?${options.join("&")}`);
    },
    onHost: (script) => runCommand("sh", ["-c", script], { KUBECONFIG: cluster.kubeconfig, NS: namespace }),
    onNode: (node, script) => {
      const [program, ...words] = cluster.enter(node);
      if (program === undefined) throw new Error(`there is no node ${node}`);
      return runCommand(program, [...words, "sh", "-c", script], { NS: namespace });
    },
    atEnd: (cleanUp) => void cleanUps.push(cleanUp),
  };
}

function objectCalls({ api, watches }: Shared, { namespace, signal, cleanUps }: Own) {
  const path = (kind: string, name?: string): string =>
    `${watches.path(kind, namespace)}${name === undefined ? "" : `/${name}`}`;
  return {
    path,
    create: async <K extends string>(manifest: Manifest<K>): Promise<ObjectOf<K>> => {
      const { kind } = manifest;
      signal.throwIfAborted();
      await watches.watch(kind);
      const { apiVersion } = watches.resource(kind);
      const collection = watches.path(kind, (manifest as AnyObject).metadata?.namespace ?? namespace);
      const created = await api.call<AnyObject>("POST", collection, { apiVersion, ...manifest });
      const options = { propagationPolicy: "Background", ...(kind === "Pod" && { gracePeriodSeconds: 1 }) };
      cleanUps.push(() => api.call("DELETE", `${collection}/${created.metadata?.name}`, options).catch(unlessMissing));
      return created as ObjectOf<K>;
    },
    get: <K extends string>(kind: K, name: string) => api.call<ObjectOf<K>>("GET", path(kind, name)),
    list: async <K extends string>(kind: K, labelSelector = "") => {
      const query = `labelSelector=${encodeURIComponent(labelSelector)}`;
      return (await api.call<{ readonly items: readonly ObjectOf<K>[] }>("GET", `${path(kind)}?${query}`)).items;
    },
    patch: <K extends string>(kind: K, name: string, patch: object) =>
      api.call<ObjectOf<K>>("PATCH", path(kind, name), patch),
    delete: async (kind: string, name: string, options: object = {}) =>
      void (await api.call("DELETE", path(kind, name), options)),
  };
}

function waitCalls({ api, watches }: Shared, { namespace, signal, waits }: Own) {
  const collection = (kind: string) => watches.collection(kind, namespace);
  /** Calls `find` now and after each change of the kind, until it returns something. */
  const watchFor = async <T>(kind: string, what: string, find: () => T | undefined): Promise<T> => {
    await watches.watch(kind);
    signal.throwIfAborted();
    const { promise, resolve, reject } = Promise.withResolvers<T>();
    const look = (): void => {
      try {
        const found = find();
        if (found !== undefined) resolve(found);
      } catch (error) {
        reject(error);
      }
    };
    const wait = { what };
    waits.add(wait);
    collection(kind).listeners.add(look);
    signal.addEventListener("abort", () => reject(signal.reason));
    look();
    return promise.finally(() => {
      waits.delete(wait);
      collection(kind).listeners.delete(look);
    });
  };
  const until = <K extends string>(kind: K, name: string, test: (object: ObjectOf<K>) => unknown) =>
    watchFor(kind, `${kind} ${name}: ${String(test)}`, () => {
      const object = collection(kind).objects.get(name) as ObjectOf<K> | undefined;
      return object !== undefined && Boolean(test(object)) ? object : undefined;
    });
  const events = (name: string): readonly SeenEvent[] =>
    ([...collection("Event").objects.values()] as unknown as readonly Event[])
      .filter(({ involvedObject }) => involvedObject?.name === name)
      .map(seenEvent);
  return {
    until,
    events,
    ready: (pod: string) => until("Pod", pod, isReady),
    finished: (pod: string) => until("Pod", pod, isFinished),
    untilAll: <K extends string>(kind: K, test: (objects: readonly ObjectOf<K>[]) => unknown) =>
      watchFor(kind, `all of ${kind}: ${String(test)}`, () => {
        const byName = [...collection(kind).objects].toSorted(([a], [b]) => (a < b ? -1 : 1));
        const objects = byName.map(([, object]) => object as ObjectOf<K>);
        return test(objects) ? objects : undefined;
      }),
    gone: async (kind: string, name: string): Promise<void> => {
      await watches.watch(kind);
      // The watch may not have seen the object's creation yet.
      const path = `${watches.path(kind, namespace)}/${name}`;
      const uid = (await api.call<AnyObject>("GET", path).catch(unlessMissing))?.metadata?.uid;
      const isDeleted = (): boolean =>
        uid === undefined
          ? !collection(kind).objects.has(name)
          : collection(kind).changes.some(({ type, object }) => type === "DELETED" && object.metadata?.uid === uid);
      await watchFor(kind, `the deletion of ${kind} ${name}`, () => isDeleted() || undefined);
    },
    history: <K extends string>(kind: K) => {
      void watches.watch(kind);
      return [...collection(kind).changes] as { type: string; object: ObjectOf<K> }[];
    },
    event: (name: string, reason: string, message = /(?:)/) =>
      watchFor("Event", `an Event ${reason} ${String(message)} about ${name}`, () =>
        events(name).find((event) => event.reason === reason && message.test(event.message)),
      ),
    eventually: async <T>(what: string, probe: () => Promise<T | undefined | false> | T | undefined | false) => {
      const wait = { what };
      waits.add(wait);
      for (;;) {
        try {
          const found = await probe();
          if (found && waits.delete(wait)) return found;
        } catch (error) {
          wait.what = `${what} (${String(error)})`;
        }
        await sleep(pollMs, undefined, { signal });
      }
    },
    sleep: (seconds: number) => sleep(seconds * 1_000, undefined, { signal }),
  };
}

export function seenEvent({ type = "", reason = "", message = "", count, series, involvedObject }: Event): SeenEvent {
  return { type, reason, message, count: series?.count ?? count ?? 1, fieldPath: involvedObject?.fieldPath ?? "" };
}

/** The first byte of each message is its channel: 1 is stdout, 2 stderr, and 3 the final Status. */
function execResult(messages: readonly Buffer[]): Ran {
  const channel = (id: number): string =>
    Buffer.concat(messages.filter((message) => message[0] === id).map((message) => message.subarray(1))).toString();
  if (channel(3) === "") throw new Error("the exec stream ended without a status");
  type Status = { status: string; message?: string; details?: { causes?: { reason: string; message: string }[] } };
  const { status, message, details } = JSON.parse(channel(3)) as Status;
  const exitCode = status === "Success" ? "0" : details?.causes?.find(({ reason }) => reason === "ExitCode")?.message;
  if (exitCode === undefined) throw new Error(`exec failed: ${message}`);
  return { code: Number(exitCode), out: channel(1), err: channel(2) };
}

function unlessMissing(error: unknown): undefined {
  if (error instanceof ApiError && error.status === 404) return undefined;
  throw error;
}
