// Where the scheduler puts a pod, or why it does not.
import type { ObjectMeta, PodSpec } from "@keelson/api";
import type { Context } from "../../scenario.ts";

/** Creates a pod that can be scheduled but never gets a sandbox, because a volume's ConfigMap is missing. */
export function parkedPod(
  t: Context,
  name: string,
  spec: Partial<PodSpec> = {},
  metadata: ObjectMeta = {},
): Promise<unknown> {
  const volumeMounts = [{ name: "missing", mountPath: "/missing" }];
  const containers = (spec.containers ?? [{ name: "main" }]).map((one) => ({
    image: "keelson.local/web:1",
    volumeMounts,
    ...one,
  }));
  const volumes = [{ name: "missing", configMap: { name: "missing" } }];
  return t.pod(name, { automountServiceAccountToken: false, volumes, ...spec, containers }, metadata);
}

export async function nodeOf(t: Context, pod: string): Promise<string | undefined> {
  return (await t.until("Pod", pod, ({ spec }) => spec?.nodeName)).spec?.nodeName;
}

/** The first sentence of the scheduler's message, once it matches `about`. */
export async function whyPending(t: Context, pod: string, about = /./): Promise<string | undefined> {
  const { status } = await t.until("Pod", pod, (one) =>
    one.status?.conditions?.some(({ type, message = "" }) => type === "PodScheduled" && about.test(message)),
  );
  return status?.conditions?.find(({ type }) => type === "PodScheduled")?.message?.replace(/\. .*/s, "");
}

/** Creates a parked pod. Returns its node, or why it has none. */
export async function place(
  t: Context,
  name: string,
  spec: Partial<PodSpec>,
  metadata: ObjectMeta = {},
): Promise<string | undefined> {
  await parkedPod(t, name, spec, metadata);
  const pod = await t.until("Pod", name, ({ status }) =>
    status?.conditions?.some(({ type }) => type === "PodScheduled"),
  );
  return pod.spec?.nodeName ?? whyPending(t, name);
}

export function on(node: string): Pick<PodSpec, "nodeSelector"> {
  return { nodeSelector: { "kubernetes.io/hostname": node } };
}
