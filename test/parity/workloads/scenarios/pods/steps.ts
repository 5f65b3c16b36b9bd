// Steps and scenario shapes that the pod scenarios share.
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync, chmodSync } from "node:fs";
import type { Container, Pod, PodSpec, Volume, VolumeMount } from "@keelson/api";
import { ApiError } from "../../../../interop/conformance/framework/api.ts";
import { shell } from "../../manifests.ts";
import { podState, statusOf } from "../../pod-state.ts";
import type { Context, Scenario } from "../../scenario.ts";

/** A pod with one container `main`. */
export type Setup = {
  readonly fields?: readonly string[];
  readonly slow?: boolean;
  readonly spec?: Partial<PodSpec>;
  readonly container?: Partial<Container>;
  readonly metadata?: Pod["metadata"];
  /** Created before the pod. */
  readonly objects?: readonly { readonly kind: string; readonly [field: string]: unknown }[];
};

export async function createPod(t: Context, script: string | undefined, setup: Setup = {}): Promise<void> {
  for (const object of setup.objects ?? []) await t.create(object);
  await t.pod("p", { containers: [shell("main", script, setup.container)], ...setup.spec }, setup.metadata);
}

export function scenario(name: string, { fields = [], slow = false }: Setup, run: Scenario["run"]): Scenario {
  return { name, fields, slow, run };
}

/** Observes what a script prints, with its errors. */
export function prints(name: string, script: string, setup: Setup = {}): Scenario {
  return scenario(name, setup, async (t) => {
    await createPod(t, `exec 2>&1; ${script}`, { ...setup, spec: { restartPolicy: "Never", ...setup.spec } });
    await t.finished("p");
    t.observe("output", await logLines(t, { container: "main" }));
  });
}

/** Observes why the container `main` does not start. */
export function waits(name: string, reason: string, setup: Setup): Scenario {
  return scenario(name, setup, async (t) => {
    await createPod(t, undefined, setup);
    const pod = await waiting(t, reason);
    t.observe("state", podState(pod));
    t.observe("message", statusOf(pod)?.state?.waiting?.message);
  });
}

/** Observes the first Event with this reason. */
export function reports(name: string, reason: string, setup: Setup & { readonly script?: string }): Scenario {
  return scenario(name, setup, async (t) => {
    await createPod(t, setup.script, setup);
    await observeEvent(t, reason);
  });
}

export async function observeEvent(t: Context, reason: string, pattern?: RegExp): Promise<void> {
  const { type, message, fieldPath } = await t.event("p", reason, pattern);
  t.observe(`Event ${reason}`, { type, message, fieldPath });
}

export async function logLines(t: Context, query: Parameters<Context["logs"]>[1] = {}): Promise<readonly string[]> {
  return (await t.logs("p", query)).replace(/\n$/, "").split("\n");
}

export function waiting(t: Context, reason: string, container = "main"): Promise<Pod> {
  return t.until("Pod", "p", (pod) => statusOf(pod, container)?.state?.waiting?.reason === reason);
}

export function running(t: Context, container = "main", restarts = 0): Promise<Pod> {
  return t.until("Pod", "p", (pod) => {
    const status = statusOf(pod, container);
    return status?.state?.running !== undefined && status.restartCount >= restarts;
  });
}

/** Deletes the pod, and returns its last state. */
export async function deleted(t: Context, options?: object): Promise<Pod> {
  await t.delete("Pod", "p", options);
  return lastState(t);
}

export async function lastState(t: Context): Promise<Pod> {
  await t.gone("Pod", "p");
  return t.history("Pod").findLast(({ object }) => object.metadata?.name === "p")?.object as Pod;
}

/** The status code and message of a request that fails; otherwise its result. */
export async function orError<T>(request: Promise<T>): Promise<T | string> {
  try {
    return await request;
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    return `${error.status} ${(JSON.parse(error.text) as { readonly message: string }).message}`;
  }
}

export function configMap(name: string, data: object, more: object = {}) {
  return { kind: "ConfigMap", metadata: { name }, data, ...more };
}

export function secret(name: string, stringData: object, more: object = {}) {
  return { kind: "Secret", metadata: { name }, stringData, ...more };
}

/** Logs its start and its SIGTERM in the journal. `onTerm` runs before it logs its exit. */
export function journaled(name: string, onTerm = "true"): string {
  const log = (what: string): string => `echo ${name} ${what} >> /j/log`;
  return `trap '${log("got TERM")}; ${onTerm}; ${log("exits")}; exit 0' TERM; ${log("starts")}; sleep 3600 & wait`;
}

/** Shell: waits until the scenario has called `Journal.set(flag)`. */
export function untilSet(flag: string): string {
  return `until [ -e /j/${flag} ]; do sleep 0.5; done`;
}

/** A directory that the scenario shares with its containers as /j. They append to /j/log, and wait for flags. */
export class Journal {
  readonly directory: string;
  readonly #t: Context;

  constructor(t: Context) {
    this.#t = t;
    this.directory = `/mnt/${t.namespace}`;
    mkdirSync(this.directory);
    chmodSync(this.directory, 0o777);
  }

  /** Creates the pod `p`, with /j in every container. */
  async pod(spec: Partial<PodSpec>, metadata?: Pod["metadata"]): Promise<void> {
    await this.#t.pod("p", this.mountedIn(spec), metadata);
  }

  mountedIn({ containers = [shell("main")], initContainers = [], volumes = [], ...rest }: Partial<PodSpec>): PodSpec {
    const mounted = (container: Container): Container => ({
      ...container,
      volumeMounts: [...(container.volumeMounts ?? []), { name: "journal", mountPath: "/j" }],
    });
    return {
      ...rest,
      initContainers: initContainers.map(mounted),
      containers: containers.map(mounted),
      volumes: [...volumes, { name: "journal", hostPath: { path: this.directory } }],
    };
  }

  set(flag: string, content = ""): void {
    writeFileSync(`${this.directory}/${flag}`, content);
  }

  clear(flag: string): void {
    rmSync(`${this.directory}/${flag}`);
  }

  lines(): readonly string[] {
    const path = `${this.directory}/log`;
    return existsSync(path) ? readFileSync(path, "utf8").split("\n").slice(0, -1) : [];
  }

  /** Waits until the log has this line `times` times. */
  async logged(line: string, times = 1): Promise<void> {
    await this.#t.eventually(`the line "${line}"`, () => this.lines().filter((one) => one === line).length >= times);
  }
}

/** An exec probe that runs every second. Its timeout is long, so that a busy machine does not fail it. */
export function execProbe(script: string, more: object = {}) {
  return { exec: { command: ["sh", "-c", script] }, periodSeconds: 1, timeoutSeconds: 30, ...more };
}

export const sidecar = { restartPolicy: "Always" } as const;

/** Ends the sandbox of a pod with `shareProcessNamespace`. The command dies with it, so its result means nothing. */
export async function killSandbox(t: Context, container = "main"): Promise<void> {
  await Promise.allSettled([t.exec("p", "kill 1", container)]);
}

/** Every file with its mode, owner and content. */
export const listing =
  "cd /v; find -L . -type f ! -path './..*' | sort | while read f; do echo $f $(stat -L -c '%a %u:%g' $f) $(cat $f); done";

/** A pod with this volume at /v. */
export function withVolume(source: Omit<Volume, "name">, setup: Setup = {}, mount: Partial<VolumeMount> = {}): Setup {
  return {
    ...setup,
    spec: { ...setup.spec, volumes: [{ name: "v", ...source }] },
    container: { ...setup.container, volumeMounts: [{ name: "v", mountPath: "/v", ...mount }] },
  };
}
