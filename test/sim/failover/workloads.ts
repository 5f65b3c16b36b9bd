// The objects that a run starts with: the Nodes, StatefulSets of one fenced pod each, and a ReplicaSet that needs no fence.
import {
  csiVolumeName,
  failoverAnnotation,
  type ObjectLike,
  type Pod,
  type ResourceType,
  resources,
} from "@keelson/api";
import type { ApiClient } from "@keelson/control";
import type { Host } from "./host.ts";

const driver = "disks.example";
/** The last one has a volume. */
export const statefulSets = ["queue", "lock", "db"] as const;
export const webReplicas = 2;

/** The name of the pod's volume in a Node's status, if it has one. */
export function volumeNameOf({ spec }: Pod): string | undefined {
  const volumeHandle = spec?.volumes?.[0]?.persistentVolumeClaim?.claimName;
  return volumeHandle === undefined ? undefined : csiVolumeName({ driver, volumeHandle });
}

export async function createObjects(api: ApiClient, hosts: readonly Host[]): Promise<void> {
  const create = async (
    type: ResourceType,
    object: ObjectLike & Readonly<Record<string, unknown>>,
  ): Promise<string> => {
    const created = await api.create(type, object);
    if (!created.ok) throw new Error(created.status.message);
    return created.object.metadata?.uid ?? "";
  };
  for (const { name, address } of hosts) {
    const labels = name.startsWith("cp") ? { "node-role.kubernetes.io/control-plane": "" } : {};
    await create(resources.nodes, {
      metadata: { name, labels },
      spec: { podCIDR: "10.244.0.0/16" },
      status: { addresses: [{ type: "InternalIP", address }] },
    });
  }
  const namespace = "default";
  const accessModes = ["ReadWriteOnce"];
  const annotations = { "keelson.dev/detach-revokes-access": "true" };
  await create(resources.csidrivers, { metadata: { name: driver, annotations }, spec: {} });
  const claim = { metadata: { namespace, name: "data" }, spec: { accessModes, volumeName: "data" } };
  const claimRef = { ...claim.metadata, uid: await create(resources.persistentvolumeclaims, claim) };
  const volume = { accessModes, claimRef, csi: { driver, volumeHandle: "data" } };
  await create(resources.persistentvolumes, { metadata: { name: "data" }, spec: volume });
  const workload = (name: string, replicas: number, pod: { annotations?: object; spec?: object }) => ({
    metadata: { namespace, name },
    spec: {
      replicas,
      selector: { matchLabels: { name } },
      template: {
        metadata: { labels: { name }, annotations: pod.annotations },
        spec: { containers: [{ name }], ...pod.spec },
      },
    },
  });
  const withVolume = {
    containers: [{ name: "db", volumeMounts: [{ name: "data", mountPath: "/data" }] }],
    volumes: [{ name: "data", persistentVolumeClaim: { claimName: "data" } }],
  };
  for (const name of statefulSets) {
    const pod = { annotations: { [failoverAnnotation]: "fence" }, spec: name === "db" ? withVolume : {} };
    await create(resources.statefulsets, workload(name, 1, pod));
  }
  await create(resources.replicasets, workload("web", webReplicas, {}));
}
