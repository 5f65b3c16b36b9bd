// What is compared between two clusters, read through the ordinary API and without what differs randomly: UIDs, times,
// addresses, generated names, and the controllers' own bookkeeping.
import { fieldAt, isTerminating, type JsonObject, type JsonValue, listAt, objectAt, textAt } from "@keelson/api";
import { assert } from "@keelson/base";
import { withField, withoutFields } from "@keelson/history";
import type { Cluster } from "../cluster.ts";
import { collectionOf, namespace, snapshotContents } from "./applications.ts";
import { definitionPath } from "./script.ts";

export type Aspect =
  | "values"
  | "managers"
  | "owners"
  | "contents"
  | "pods"
  | "ephemeral"
  | "released"
  | "runs"
  | "environment";

/** By `RESOURCE/NAME`. Pods and ephemeral volumes are aspects of `applications/NAME`. */
export type Observation = ReadonlyMap<string, Partial<Record<Aspect, JsonValue>>>;

/** What exists outside the API. */
export type Outside = {
  /** What has been written to each volume's directory. It outlasts the PersistentVolume, as a kept one does. */
  readonly disk: Map<string, string>;
  /** The directories that the external provisioner has deleted. */
  readonly erased: Set<string>;
  /** The contents of each snapshot, by its handle. */
  readonly snapshots: Map<string, string>;
  /** The snapshots taken so far. Each is of another day's data. */
  days: number;
  /** The values of Secrets with which each pod started, by its UID. */
  readonly environments: Map<string, string>;
};

/** Returns the outside of a new cluster. */
export function emptyOutside(): Outside {
  return { disk: new Map(), erased: new Set(), snapshots: new Map(), days: 0, environments: new Map() };
}

const kinds = ["ConfigMap", "Secret", "Service", "PersistentVolumeClaim", "Deployment", "StatefulSet", "Job", "Widget"];

async function items(cluster: Cluster, path: string): Promise<readonly JsonObject[]> {
  return listAt((await cluster.send({ path })).body, "items").map((item) => objectAt(item));
}

export function volumesOf(cluster: Cluster): Promise<readonly JsonObject[]> {
  return items(cluster, "/api/v1/persistentvolumes");
}

/** The key of a volume's contents. Built-in volumes are `local`, and those of the external provisioner are `hostPath`. */
export function directoryOf(volume: JsonObject | undefined): string {
  const path = textAt(volume, "spec", "local", "path") || textAt(volume, "spec", "hostPath", "path");
  assert(volume === undefined || path !== "", "each volume has a directory");
  return path;
}

/** Writes `mark` to each empty volume. The pods of a ReplicaSet write the same, since it is chance which one stays. */
export async function writeVolumes(cluster: Cluster, { disk }: Outside, mark: string): Promise<void> {
  for (const volume of await volumesOf(cluster)) {
    const claim = textAt(volume, "spec", "claimRef", "name").replace(/-\w{5}(?=-scratch$)/, "");
    if (!disk.has(directoryOf(volume))) disk.set(directoryOf(volume), `${mark} ${claim}`);
  }
}

export async function observe(cluster: Cluster, outside: Outside): Promise<Observation> {
  const { disk, erased, environments } = outside;
  const objects = new Map<string, JsonObject>();
  for (const collection of kinds.map(collectionOf))
    for (const item of await items(cluster, collection))
      objects.set(`${collection.split("/").at(-1)}/${nameOf(item)}`, item);
  for (const path of [`/api/v1/namespaces/${namespace}`, definitionPath]) {
    const { code, body } = await cluster.send({ path });
    if (code === 200) objects.set(path.split("/").slice(-2).join("/"), body);
  }
  const [pods, volumes] = [await items(cluster, collectionOf("Pod")), await volumesOf(cluster)];
  const uids = new Set([...objects.values(), ...pods].map((object) => textAt(object, "metadata", "uid")));
  const observation = new Map<string, Partial<Record<Aspect, JsonValue>>>();
  const append = (key: string, aspect: Aspect, value: string): void => {
    const list = [...listAt(observation.get(key)?.[aspect]).map((one) => textAt(one)), value].sort();
    observation.set(key, { ...observation.get(key), [aspect]: list });
  };
  const contentsOf = (volume: JsonObject | undefined): string =>
    erased.has(directoryOf(volume)) ? "erased" : (disk.get(directoryOf(volume)) ?? "empty");
  for (const [key, object] of objects) {
    if (key === "configmaps/kube-root-ca.crt") continue;
    const volume = volumes.find((one) => textAt(one, "spec", "claimRef", "uid") === textAt(object, "metadata", "uid"));
    if (key.endsWith("-scratch")) append(applicationOf(nameOf(object)), "ephemeral", contentsOf(volume));
    else {
      const provisioner = textAt(volume, "metadata", "annotations", "pv.kubernetes.io/provisioned-by");
      const policy = `${textAt(volume, "spec", "persistentVolumeReclaimPolicy")} by ${provisioner}`;
      const contents =
        volume === undefined ? "empty" : `${contentsOf(volume)}${disk.has(directoryOf(volume)) ? ` (${policy})` : ""}`;
      observation.set(key, {
        values: valuesOf(object),
        managers: managersOf(object),
        owners: ownersOf(object, uids),
        contents,
      });
    }
  }
  for (const volume of volumes)
    if (!uids.has(textAt(volume, "spec", "claimRef", "uid")))
      append(`persistentvolumes/${textAt(volume, "spec", "claimRef", "name")}`, "released", contentsOf(volume));
  for (const pod of pods.filter((one) => textAt(one, "status", "phase") !== "Succeeded")) {
    const containers = listAt(pod, "spec", "containers").map((one) => [fieldAt(one, "image"), fieldAt(one, "env")]);
    const owners = listAt(pod, "metadata", "ownerReferences").map((owner) => textAt(owner, "kind"));
    append(applicationOf(nameOf(pod)), "pods", JSON.stringify([textAt(pod, "status", "phase"), owners, containers]));
    const environment = environments.get(textAt(pod, "metadata", "uid"));
    if (environment !== undefined) append(applicationOf(nameOf(pod)), "environment", environment);
  }
  return new Map([...observation, ...(await observeSnapshots(cluster, outside))]);
}

/** A snapshot is compared by its data alone, because a restored one has another source. */
async function observeSnapshots(cluster: Cluster, { snapshots }: Outside): Promise<Observation> {
  const contents = await items(cluster, snapshotContents);
  const entries = (await items(cluster, collectionOf("VolumeSnapshot"))).map((snapshot) => {
    const content = contents.find(
      (one) => nameOf(one) === textAt(snapshot, "status", "boundVolumeSnapshotContentName"),
    );
    const data = snapshots.get(textAt(content, "status", "snapshotHandle")) ?? "none";
    return [`volumesnapshots/${nameOf(snapshot)}`, { values: {}, contents: data }] as const;
  });
  return new Map(entries);
}

function nameOf(object: JsonObject): string {
  return textAt(object, "metadata", "name");
}

export function applicationOf(name: string): string {
  return `applications/${name.split("-")[0]}`;
}

const assigned = /^(?:deployment|pv|volume|volume\.beta)\.kubernetes\.io\//;
const uidLabels = ["controller-uid", "batch.kubernetes.io/controller-uid"];

function valuesOf(object: JsonObject): JsonObject {
  const { labels, annotations, finalizers } = objectAt(object, "metadata");
  const own = Object.entries(objectAt(annotations)).filter(([name]) => !assigned.test(name));
  const metadata = { labels: labels ?? {}, annotations: Object.fromEntries(own), finalizers: finalizers ?? [] };
  const status = { isTerminating: isTerminating(object), done: textAt(object, "status", "completedIndexes") };
  return withoutFields(withField({ ...object, metadata }, ["status"], status), [
    ...["clusterIP", "clusterIPs", "volumeName"].map((name) => ["spec", name]),
    ...[
      ["metadata", "labels"],
      ["spec", "selector", "matchLabels"],
      ["spec", "template", "metadata", "labels"],
    ].flatMap((path) => uidLabels.map((label) => [...path, label])),
  ]);
}

/** The leaves that each manager other than a controller owns. */
function managersOf(object: JsonObject): JsonObject {
  const leaves = (set: JsonValue | undefined, path: string): readonly string[] => {
    const children = Object.entries(objectAt(set)).filter(([element]) => element !== ".");
    if (children.length === 0)
      return /f:(?:labels|annotations|data|sizes|env|ownerReferences)$/.test(path) ? [] : [path];
    return children.flatMap(([element, child]) => leaves(child, `${path}/${element.replace(/"uid":"[^"]*"/, "uid")}`));
  };
  const entries = listAt(object, "metadata", "managedFields").flatMap((entry) => {
    const name = ["manager", "operation", "subresource"].map((field) => textAt(entry, field)).join(" ");
    const isController = /^keelson-(?:controller-manager|scheduler)|status$/.test(name);
    return isController
      ? []
      : leaves(fieldAt(entry, "fieldsV1"), "").map((path) => [`${name}: ${path}`, true] as const);
  });
  return Object.fromEntries(entries);
}

function ownersOf(object: JsonObject, uids: ReadonlySet<string>): JsonValue {
  return listAt(object, "metadata", "ownerReferences")
    .map((owner) => JSON.stringify(withField(objectAt(owner), ["uid"], uids.has(textAt(owner, "uid")))))
    .sort();
}
