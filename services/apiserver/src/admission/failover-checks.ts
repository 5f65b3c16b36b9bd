// Checks the annotation keelson.dev/failover of a pod or pod template when it is set: an unknown value is rejected, and a pod
// that cannot be fenced gets a warning with the reason. Its claims are judged by their volumes, or else by their classes.
import {
  childAt,
  type ClaimedStorage,
  claimsToFence,
  classOfClaim,
  type CSIDriver,
  defaultClass,
  failoverAnnotation,
  fenceObstacle,
  invalid,
  type KubeObject,
  localPath,
  objectsAt,
  type PersistentVolume,
  type PersistentVolumeClaim,
  type Pod,
  Problems,
  stringAt,
} from "@keelson/api";
import type { Lookup } from "../storage/lookup.ts";
import type { AdmissionPlugin } from "./admission.ts";

/** Where each kind has its pod. */
const podPaths: ReadonlyMap<string, readonly string[]> = new Map([
  ["core.v1.Pod", []],
  ["core.v1.ReplicationController", ["spec", "template"]],
  ["apps.v1.DaemonSet", ["spec", "template"]],
  ["apps.v1.Deployment", ["spec", "template"]],
  ["apps.v1.ReplicaSet", ["spec", "template"]],
  ["apps.v1.StatefulSet", ["spec", "template"]],
  ["batch.v1.Job", ["spec", "template"]],
  ["batch.v1.CronJob", ["spec", "jobTemplate", "spec", "template"]],
]);
const failovers = ["fence", "none"];

export function failoverChecks(lookup: Lookup): AdmissionPlugin {
  return {
    name: "FailoverChecks",
    validate: ({ kind, operation, object, old, namespace, warnings }) => {
      const path = podPaths.get(kind.definition ?? "");
      if (path === undefined || (operation !== "CREATE" && operation !== "UPDATE")) return undefined;
      const field = [...path, "metadata", "annotations"].join(".");
      const isMisplaced = (one: KubeObject | undefined): boolean =>
        failoverAt(one, []) !== undefined && failoverAt(one, path) === undefined;
      if (isMisplaced(object) && !isMisplaced(old))
        warnings.push(`metadata.annotations[${failoverAnnotation}]: it has no effect here; put it in ${field}`);
      const failover = failoverAt(object, path);
      // A pod's spec hardly changes, but a new template may have a new obstacle.
      const isNew = failover !== failoverAt(old, path);
      if (failover === undefined || (!isNew && path.length === 0)) return undefined;
      if (isNew && !failovers.includes(failover)) {
        const problems = new Problems();
        problems.at(`${field}[${failoverAnnotation}]`).notSupported(failover, failovers);
        return invalid(kind, object.metadata.name ?? "", problems.found);
      }
      if (failover !== "fence" || (!isNew && object.metadata.generation === old?.metadata.generation)) return undefined;
      return obstacleOf(lookup, { object, namespace, path, kind: kind.kind }).then((obstacle) => {
        if (obstacle !== undefined)
          warnings.push(`${field}[${failoverAnnotation}]: this pod will not fail over, because ${obstacle}`);
        return undefined;
      });
    },
  };
}

function failoverAt(object: KubeObject | undefined, path: readonly string[]): string | undefined {
  const value = childAt(object, ...path, "metadata", "annotations")?.[failoverAnnotation];
  return typeof value === "string" ? value : undefined;
}

type Workload = {
  readonly object: KubeObject;
  readonly kind: string;
  readonly namespace: string;
  readonly path: readonly string[];
};

async function obstacleOf(lookup: Lookup, { object, kind, namespace, path }: Workload): Promise<string | undefined> {
  const given = childAt(object, ...path) as Pod;
  const owner = { apiVersion: "", kind, name: "", uid: "" };
  const metadata = path.length === 0 ? given.metadata : { ...given.metadata, ownerReferences: [owner] };
  const templates = objectsAt(childAt(object, "spec"), "volumeClaimTemplates") as readonly PersistentVolumeClaim[];
  const claimed = templates.map(({ metadata: { name = "" } }) => ({
    name,
    persistentVolumeClaim: { claimName: name },
  }));
  const volumes = [...(given.spec?.volumes ?? []), ...claimed];
  const pod: Pod = { metadata, spec: { containers: [], ...given.spec, volumes } };
  const storage = new Map<string, ClaimedStorage>();
  for (const name of claimsToFence(pod)) {
    const claim =
      templates.find((template) => template.metadata.name === name) ??
      ((await lookup.get(`/registry/persistentvolumeclaims/${namespace}/${name}`)) as
        | PersistentVolumeClaim
        | undefined);
    const volume = claim && (await volumeFor(lookup, claim));
    if (volume === undefined) continue;
    const driverName = volume.spec?.csi?.driver;
    const driver = driverName === undefined ? undefined : await lookup.get(`/registry/csidrivers/${driverName}`);
    storage.set(name, { volume, driver: driver as CSIDriver | undefined });
  }
  return fenceObstacle(pod, storage);
}

/** The claim's volume, or one like those that its class provisions; undefined if that cannot be told yet. */
async function volumeFor(lookup: Lookup, claim: PersistentVolumeClaim): Promise<PersistentVolume | undefined> {
  const { accessModes = [], volumeName = "" } = claim.spec ?? {};
  if (volumeName !== "")
    return (await lookup.get(`/registry/persistentvolumes/${volumeName}`)) as PersistentVolume | undefined;
  const classes = lookup.all("storageclasses");
  const className = classOfClaim(claim);
  const found =
    className === undefined
      ? defaultClass("storage", classes)
      : classes.find(({ metadata }) => metadata.name === className);
  const provisioner = stringAt(found, "provisioner");
  if (provisioner === localPath.provisioner) return { metadata: {}, spec: { local: { path: "" } } };
  // The name of a CSI driver has no slash.
  if (provisioner === "" || provisioner.includes("/")) return undefined;
  return { metadata: {}, spec: { accessModes, csi: { driver: provisioner, volumeHandle: "" } } };
}
