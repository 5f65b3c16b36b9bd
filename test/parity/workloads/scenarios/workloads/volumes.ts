// Claims and volumes of a scenario. Their StorageClass is named after its namespace, so scenarios do not share volumes.
import type { PersistentVolumeClaim, PodSpec } from "@keelson/api";
import type { Context } from "../../scenario.ts";

export function volumeName(t: Context, name: string): string {
  return `${t.namespace}-${name}`;
}

export function claimSpec(t: Context, spec: object = {}): NonNullable<PersistentVolumeClaim["spec"]> {
  return {
    storageClassName: t.namespace,
    accessModes: ["ReadWriteOnce"],
    resources: { requests: { storage: "1Gi" } },
    ...spec,
  };
}

export function createClaim(t: Context, name: string, spec: object = {}): Promise<PersistentVolumeClaim> {
  return t.create({ kind: "PersistentVolumeClaim", metadata: { name }, spec: claimSpec(t, spec) });
}

type VolumeOptions = { readonly node?: string; readonly labels?: object };

/** Creates a local volume, whose directory does not exist, and waits until it has a phase. */
export async function createVolume(
  t: Context,
  name: string,
  spec: object = {},
  { node = "node-1", labels }: VolumeOptions = {},
): Promise<void> {
  const matchExpressions = [{ key: "kubernetes.io/hostname", operator: "In", values: [node] }];
  await t.create({
    kind: "PersistentVolume",
    metadata: { name: volumeName(t, name), labels },
    spec: {
      storageClassName: t.namespace,
      accessModes: ["ReadWriteOnce"],
      capacity: { storage: "1Gi" },
      local: { path: "/var/lib/kubelet/no-such-volume" },
      nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions }] } },
      ...spec,
    },
  });
  await volumeIn(t, name, "Available", "Bound");
}

export function volumeIn(t: Context, name: string, ...phases: readonly string[]): Promise<string> {
  return t.eventually(`volume ${name} to be ${phases.join(" or ")}`, async () => {
    const phase = (await t.get("PersistentVolume", volumeName(t, name))).status?.phase ?? "";
    return phases.includes(phase) && phase;
  });
}

export function createClass(t: Context, fields: object = {}): Promise<unknown> {
  return t.create({
    kind: "StorageClass",
    metadata: { name: t.namespace },
    provisioner: "kubernetes.io/no-provisioner",
    ...fields,
  });
}

/** Waits until the claim is Bound, and returns the short name of its volume. */
export async function boundTo(t: Context, claim: string): Promise<string | undefined> {
  const { spec } = await t.until("PersistentVolumeClaim", claim, ({ status }) => status?.phase === "Bound");
  return spec?.volumeName?.replace(`${t.namespace}-`, "");
}

/** A pod that uses the claims. It never starts, because their directories do not exist. */
export function using(...claims: readonly string[]): Partial<PodSpec> {
  return {
    containers: [
      {
        name: "main",
        image: "keelson.local/web:1",
        volumeMounts: claims.map((name) => ({ name, mountPath: `/${name}` })),
      },
    ],
    volumes: claims.map((claimName) => ({ name: claimName, persistentVolumeClaim: { claimName } })),
  };
}

/** A claim's status without the condition `Unused`, which upstream 1.34 lacks and a controller adds a moment later. */
export function claimStatus({ status }: PersistentVolumeClaim): object {
  const conditions = status?.conditions?.filter(({ type }) => type !== "Unused") ?? [];
  return { ...status, conditions: conditions.length === 0 ? undefined : conditions };
}
