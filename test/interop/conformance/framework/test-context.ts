// The context of one test: the cluster, its own namespace, and common pod operations.
import { AssertionError } from "node:assert/strict";
import { execFile } from "node:child_process";
import { setTimeout as sleep } from "node:timers/promises";
import type { V1Container, V1Node, V1ObjectMeta, V1Pod, V1PodSpec } from "@kubernetes/client-node";
import { ApiError, type Api } from "./api.ts";

/** A plain-object version of one of the official client's types, which are classes and should not be spread. */
export type Plain<T> = { [K in keyof T]: T[K] };
export type Container = Plain<V1Container>;
export type PodSpec = Plain<V1PodSpec>;
export type Metadata = Plain<V1ObjectMeta>;

export type Setting = {
  readonly api: Api;
  readonly kubeconfig: string;
  /** The image with `agnhost` and busybox' tools. */
  readonly image: string;
  readonly nodes: readonly V1Node[];
};

export type WatchEvent<T> = { readonly type: "ADDED" | "MODIFIED" | "DELETED" | "ERROR"; readonly object: T };

export type TestContext = Setting & {
  readonly namespace: string;
  /** Resolves a path. A relative one is inside the test's namespace, and `{namespace}` is replaced by its name. */
  at(path: string): string;
  /** Creates an object in the namespace and returns it as stored. */
  create<T>(path: string, body: object): Promise<T>;
  read<T>(path: string): Promise<T>;
  /** A strategic merge patch; a list: a JSON patch. */
  patch<T>(path: string, body: object): Promise<T>;
  remove(path: string): Promise<void>;
  /** The watch events for a path since a revision, collected for `forSeconds`. */
  watch<T>(path: string, revision: string, forSeconds?: number): Promise<readonly WatchEvent<T>[]>;
  /** A pod of this specification, created. */
  pod(spec: PodSpec, metadata?: Metadata): Promise<V1Pod>;
  /** Waits until `holds` returns a value for the pod; a failure includes the pod's last status. */
  podUntil<T>(name: string, what: string, holds: (pod: V1Pod) => T | undefined | false, limitMs?: number): Promise<T>;
  /** Runs a pod to its end and returns what its containers printed, by name; fails where one does not succeed. */
  run(spec: PodSpec, metadata?: Metadata): Promise<Readonly<Record<string, string>>>;
  log(pod: string, container?: string): Promise<string>;
  /** Runs a command in a running container; rejects when it fails. */
  exec(pod: string, command: readonly string[], container?: string): Promise<string>;
  /**
   * Polls until `look` returns a value. Fails with the last error on timeout, and immediately on a failed assertion.
   */
  eventually<T>(what: string, look: () => Promise<T | undefined | false>, limitMs?: number): Promise<T>;
  /** Registers a cleanup that runs after the test, whatever its result. Cleanups run in reverse order. */
  atEnd(action: () => Promise<void>): void;
};

/** The same as upstream's pod start timeout. */
const WAIT_TIMEOUT_MS = 300_000;
const POLL_MS = 200;

export function createTestContext(setting: Setting, namespace: string, atEnd: TestContext["atEnd"]): TestContext {
  const { api, kubeconfig } = setting;
  const base = `/api/v1/namespaces/${namespace}`;
  const at = (path: string): string =>
    path.startsWith("/") ? path.replace("{namespace}", namespace) : `${base}/${path}`;

  const context: TestContext = {
    ...setting,
    namespace,
    at,
    create: (path, body) => api.call("POST", at(path), body),
    read: (path) => api.call("GET", at(path)),
    patch: (path, body) => api.call("PATCH", at(path), body),
    remove: async (path) => void (await api.call("DELETE", at(path))),
    watch: async <T>(path: string, revision: string, forSeconds = 2) => {
      const query = `watch=true&resourceVersion=${revision}&timeoutSeconds=${forSeconds}`;
      const text = await api.text(`${at(path)}${path.includes("?") ? "&" : "?"}${query}`);
      const lines = text.split("\n").filter((line) => line !== "");
      return lines.map((line) => JSON.parse(line) as WatchEvent<T>);
    },
    pod: async (spec, metadata = {}) => {
      const name = metadata.name ?? `pod-${Math.trunc(performance.now() * 1000).toString(36)}`;
      // A controller creates the default service account shortly after the namespace.
      return context.eventually("the default service account", async () =>
        api.call<V1Pod>("POST", `${base}/pods`, { metadata: { ...metadata, name }, spec }).catch(whileForbidden),
      );
    },
    podUntil: async (name, what, holds, limitMs) => {
      let last: V1Pod | undefined;
      return context
        .eventually(what, async () => holds((last = await api.call<V1Pod>("GET", `${base}/pods/${name}`))), limitMs)
        .catch((error: Error) => {
          throw new Error(`${error.message}; the pod is ${JSON.stringify(last?.status)}`, { cause: error });
        });
    },
    run: async (spec, metadata) => {
      const { metadata: created } = await context.pod({ restartPolicy: "Never", ...spec }, metadata);
      const name = created?.name as string;
      const phase = await context.podUntil(name, "the pod to end", ({ status }) =>
        ["Succeeded", "Failed"].includes(status?.phase ?? "") ? status?.phase : undefined,
      );
      const logs: [string, string][] = [];
      for (const container of spec.containers) logs.push([container.name, await context.log(name, container.name)]);
      if (phase === "Failed") throw new Error(`the pod failed; its logs: ${JSON.stringify(Object.fromEntries(logs))}`);
      return Object.fromEntries(logs);
    },
    log: (pod, container) =>
      api.text(`${base}/pods/${pod}/log${container === undefined ? "" : `?container=${container}`}`),
    exec: (pod, command, container) => {
      const target = ["exec", "-n", namespace, pod, ...(container === undefined ? [] : ["-c", container])];
      return kubectl(kubeconfig, [...target, "--", ...command]);
    },
    eventually,
    atEnd,
  };
  return context;
}

async function eventually<T>(
  what: string,
  look: () => Promise<T | undefined | false>,
  limitMs = WAIT_TIMEOUT_MS,
): Promise<T> {
  const end = performance.now() + limitMs;
  let lastError: unknown;
  while (performance.now() < end) {
    try {
      const seen = await look();
      if (seen !== undefined && seen !== false) return seen;
    } catch (error) {
      if (error instanceof AssertionError) throw error;
      if (error instanceof ApiError && error.status < 500 && error.status !== 404 && error.status !== 429) throw error;
      lastError = error;
    }
    await sleep(POLL_MS);
  }
  const reason = lastError instanceof Error ? `: ${lastError.message}` : "";
  throw new Error(`timed out after ${limitMs / 1000} s waiting for ${what}${reason}`);
}

function whileForbidden(error: unknown): undefined {
  if (error instanceof ApiError && error.status === 403 && /serviceaccount/i.test(error.message)) return undefined;
  throw error;
}

export async function podsWith(context: TestContext, labels: string): Promise<readonly V1Pod[]> {
  const query = new URLSearchParams({ labelSelector: labels });
  return (await context.read<{ readonly items: readonly V1Pod[] }>(`pods?${query.toString()}`)).items;
}

/**
 * Runs kubectl and returns its output. On failure it rejects with the error message, whose cause has `stdout` and
 * `code`. `input` is its stdin, for `-f -`.
 */
export function kubectl(kubeconfig: string, args: readonly string[], input = ""): Promise<string> {
  return new Promise((resolve, reject) => {
    const words = ["--kubeconfig", kubeconfig, ...args];
    const child = execFile("kubectl", words, { maxBuffer: 1 << 26 }, (error, stdout, stderr) => {
      if (error === null) resolve(stdout);
      else
        reject(new Error(`kubectl ${args.join(" ")}: ${stderr.trim()}`, { cause: Object.assign(error, { stdout }) }));
    });
    child.stdin?.end(input);
  });
}

/** A container of the test image that runs `agnhost` with these arguments. */
export function agnhost({ image }: Setting, args: readonly string[], more: Partial<Container> = {}): Container {
  return { name: "agnhost", image, args: [...args], ...more };
}

/** A script that runs until SIGTERM, and then exits immediately. */
export const waits = "trap 'exit 0' TERM; sleep 3000 & wait";

/** A container of the test image that runs a shell script. */
export function shell({ image }: Setting, script: string, more: Partial<Container> = {}): Container {
  return { name: "shell", image, command: ["sh", "-c", script], ...more };
}
