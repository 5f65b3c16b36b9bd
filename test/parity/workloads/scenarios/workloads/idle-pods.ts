// Pods that cost no container. No scheduler takes them, and the scenario writes their status in place of a kubelet.
import type { Pod, PodSpec, PodTemplateSpec } from "@keelson/api";
import { shell } from "../../manifests.ts";
import { isFinished, isReady } from "../../pod-state.ts";
import type { Context } from "../../scenario.ts";

export const labels = { app: "web" };
export const selector = { matchLabels: labels };
export const unscheduled = { schedulerName: "none" };

/** The label `version` identifies a template. Its hash cannot, since the two implementations compute it differently. */
export function template(version = "v1", spec: Partial<PodSpec> = {}): PodTemplateSpec {
  return {
    metadata: { labels: { ...labels, version } },
    spec: { ...unscheduled, terminationGracePeriodSeconds: 1, containers: [shell("main")], ...spec },
  };
}

/** A real container that, once deleted, stays Terminating until `letExit`. */
export const lingering: Partial<PodSpec> = {
  schedulerName: "default-scheduler",
  terminationGracePeriodSeconds: 100,
  containers: [shell("main", "trap 'until [ -e /tmp/exit ]; do sleep 0.2; done; exit 3' TERM; sleep 3600 & wait")],
};

export async function letExit(t: Context, pod: string): Promise<void> {
  // The container can exit before the command's status is reported.
  await t.exec(pod, "touch /tmp/exit").catch(() => undefined);
}

export function nameOf({ metadata }: { readonly metadata?: { readonly name?: string | undefined } }): string {
  return metadata?.name ?? "";
}

export function isTerminating({ metadata }: Pod): boolean {
  return metadata.deletionTimestamp !== undefined;
}

export function isActive(pod: Pod): boolean {
  return !isFinished(pod) && !isTerminating(pod);
}

export async function activePods(t: Context, labelSelector?: string): Promise<readonly string[]> {
  return (await t.list("Pod", labelSelector)).filter(isActive).map(nameOf);
}

export function secondsAgo(seconds: number): string {
  return new Date(Date.now() - seconds * 1_000).toISOString().replace(/\.\d+/, "");
}

/** Reports the pod as Running, and as Ready or not since `sinceSeconds` ago. */
export async function setReady(t: Context, pod: string, ready = true, sinceSeconds = 0): Promise<void> {
  const condition = { type: "Ready", status: ready ? "True" : "False", lastTransitionTime: secondsAgo(sinceSeconds) };
  await t.patch("Pod", `${pod}/status`, { status: { phase: "Running", conditions: [condition] } });
}

/** Reports the first `count` pods that are not Ready as Ready. */
export async function setAllReady(t: Context, labelSelector?: string, count = Infinity): Promise<void> {
  const waiting = (await t.list("Pod", labelSelector)).filter((pod) => isActive(pod) && !isReady(pod));
  // A controller can delete a pod meanwhile.
  await Promise.allSettled(waiting.slice(0, count).map((pod) => setReady(t, nameOf(pod))));
}

type Exit = {
  readonly conditions?: readonly object[];
  /** Default: an hour, so that a Job's backoff has already passed. */
  readonly sinceSeconds?: number;
};

/** Reports that the container `main` has exited, and the pod with it. */
export async function setExited(t: Context, pod: string, exitCode: number, exit: Exit = {}): Promise<void> {
  const finishedAt = secondsAgo(exit.sinceSeconds ?? 3_600);
  const state = { terminated: { exitCode, startedAt: finishedAt, finishedAt } };
  await t.patch("Pod", `${pod}/status`, {
    status: {
      phase: exitCode === 0 ? "Succeeded" : "Failed",
      conditions: [{ type: "Ready", status: "False" }, ...(exit.conditions ?? [])],
      containerStatuses: [containerStatus({ state })],
    },
  });
}

export function containerStatus(fields: object): object {
  return { name: "main", image: "web", imageID: "", ready: false, restartCount: 0, ...fields };
}

/** Creations and deletions of pods so far, such as `+web-0` and `-web-0`. */
export function startsAndStops(t: Context, describe: (pod: Pod) => string = nameOf): string {
  const signs: Readonly<Record<string, string>> = { ADDED: "+", DELETED: "-" };
  return t
    .history("Pod")
    .flatMap(({ type, object }) => (signs[type] === undefined ? [] : [`${signs[type]}${describe(object)}`]))
    .join(" ");
}

/** Sets a quota, and waits until the API server enforces it. */
export async function limit(t: Context, hard: Readonly<Record<string, string>>): Promise<void> {
  await t.create({ kind: "ResourceQuota", metadata: { name: "quota" }, spec: { hard } });
  await t.until("ResourceQuota", "quota", ({ status }) => (status as { used?: object } | undefined)?.used);
}
