// Controllers that are not part of Keelson, and the state that they keep outside the API: a volume provisioner, a snapshot
// controller, an operator that generates a password, and the programs in pods. They act on every version of an object,
// however soon the next one follows, as a real controller may. Their decisions are those of upstream's sidecars.
import { fieldAt, isTerminating, type JsonObject, listAt, objectAt, textAt } from "@keelson/api";
import { type ObjectRef, withField } from "@keelson/history";
import type { Cluster } from "../cluster.ts";
import { collectionOf, manifest, namespace, snapshotContents } from "./applications.ts";
import { directoryOf, type Outside } from "./observe.ts";

/** The name of the provisioner, for a StorageClass. */
export const externalProvisioner = "example.com/external";
/** The operator creates this Secret again, with a new password, whenever it is deleted. */
export const generatedSecret = "api-generated";

const pollMs = 100;
const volumes = "/api/v1/persistentvolumes";
const collections: Readonly<Record<string, string>> = {
  persistentvolumes: volumes,
  volumesnapshotcontents: snapshotContents,
  persistentvolumeclaims: collectionOf("PersistentVolumeClaim"),
  volumesnapshots: collectionOf("VolumeSnapshot"),
  secrets: collectionOf("Secret"),
  pods: collectionOf("Pod"),
};

/** All these controllers in one loop. */
export class Operators {
  readonly #cluster: Cluster;
  readonly #outside: Outside;
  #isStopped = false;
  #passwords = 0;

  constructor(cluster: Cluster, outside: Outside) {
    this.#cluster = cluster;
    this.#outside = outside;
  }

  /** Runs the controllers for as long as `script` runs. */
  async during<T>(script: () => Promise<T>): Promise<T> {
    const finished = script().finally(() => (this.#isStopped = true));
    return (await Promise.all([finished, this.#follow()]))[0];
  }

  async #follow(): Promise<void> {
    for (let seen = 0; !this.#isStopped; await this.#cluster.sleep(pollMs)) {
      for (const { ref, revision, type } of [...(await this.#cluster.api.server.history.catchUp()).forward(seen)]) {
        seen = revision;
        const version = await this.#versionOf(ref, type === "delete" ? revision - 1 : revision);
        if (version === undefined) continue;
        await (type === "delete" ? this.#onRemoval(ref, version) : this.#onVersion(ref, version));
      }
    }
  }

  async #versionOf({ resource, name }: ObjectRef, revision: number): Promise<JsonObject | undefined> {
    const collection = collections[resource];
    if (collection === undefined || (/^(?:pods|secrets)$/.test(resource) && !name.startsWith("api"))) return undefined;
    const query = `fieldSelector=metadata.name=${name}&resourceVersion=${revision}&resourceVersionMatch=Exact`;
    const [item] = listAt((await this.#send("GET", `${collection}?${query}`)).body, "items");
    return item === undefined ? undefined : objectAt(item);
  }

  async #onVersion({ resource }: ObjectRef, object: JsonObject): Promise<void> {
    if (resource === "persistentvolumeclaims") await this.#provision(object);
    else if (resource === "persistentvolumes") await this.#reclaim(object);
    else if (resource === "volumesnapshots") await this.#bindSnapshot(object);
    else if (resource === "volumesnapshotcontents") await this.#takeSnapshot(object);
    else if (resource === "pods") await this.#readEnvironment(object);
  }

  async #onRemoval({ resource, name }: ObjectRef, object: JsonObject): Promise<void> {
    if (resource === "secrets" && name === generatedSecret) {
      const data = { key: btoa(`generated ${++this.#passwords}`) };
      await this.#send("POST", collectionOf("Secret"), manifest("Secret", name, { data }));
    }
    if (resource !== "volumesnapshots") return;
    const path = `${snapshotContents}/${textAt(object, "status", "boundVolumeSnapshotContentName")}`;
    const { body: content } = await this.#send("GET", path);
    if (textAt(content, "spec", "deletionPolicy") !== "Delete") return;
    this.#outside.snapshots.delete(textAt(content, "status", "snapshotHandle"));
    await this.#send("DELETE", path);
  }

  async #provision(claim: JsonObject): Promise<void> {
    const provisioner = textAt(claim, "metadata", "annotations", "volume.kubernetes.io/storage-provisioner");
    if (provisioner !== externalProvisioner || textAt(claim, "spec", "volumeName") !== "" || isTerminating(claim))
      return;
    const { name, uid } = objectAt(claim, "metadata");
    const { storageClassName, accessModes } = objectAt(claim, "spec");
    await this.#send("POST", volumes, {
      metadata: { name: `pvc-${textAt(uid)}`, annotations: { "pv.kubernetes.io/provisioned-by": externalProvisioner } },
      spec: {
        storageClassName,
        accessModes,
        capacity: { storage: "1Gi" },
        hostPath: { path: `/external/${textAt(uid)}` },
        persistentVolumeReclaimPolicy: storageClassName === "retained" ? "Retain" : "Delete",
        claimRef: { apiVersion: "v1", kind: "PersistentVolumeClaim", namespace, name, uid },
      },
    });
  }

  /** This is `shouldDelete` of sig-storage-lib-external-provisioner, which does not look at the claim. */
  async #reclaim(volume: JsonObject): Promise<void> {
    const isOwn = textAt(volume, "metadata", "annotations", "pv.kubernetes.io/provisioned-by") === externalProvisioner;
    const isOver = textAt(volume, "status", "phase") === "Released" && !isTerminating(volume);
    if (!isOwn || !isOver || textAt(volume, "spec", "persistentVolumeReclaimPolicy") !== "Delete") return;
    this.#outside.erased.add(directoryOf(volume));
    await this.#send("DELETE", `${volumes}/${textAt(volume, "metadata", "name")}`);
  }

  async #bindSnapshot(snapshot: JsonObject): Promise<void> {
    if (fieldAt(snapshot, "status") !== undefined) return;
    const { name, uid } = objectAt(snapshot, "metadata");
    const imported = textAt(snapshot, "spec", "source", "volumeSnapshotContentName");
    const contentName = imported || `snapcontent-${textAt(uid)}`;
    if (imported === "") {
      const deletionPolicy = textAt(snapshot, "spec", "volumeSnapshotClassName");
      const spec = { deletionPolicy, source: { volumeHandle: "vault" }, volumeSnapshotRef: { namespace, name, uid } };
      const type = { apiVersion: "snapshot.storage.k8s.io/v1", kind: "VolumeSnapshotContent" };
      await this.#send("POST", snapshotContents, { ...type, metadata: { name: contentName }, spec });
    } else {
      const { body: content } = await this.#send("GET", `${snapshotContents}/${imported}`);
      const isFree = ["", uid].includes(textAt(content, "spec", "volumeSnapshotRef", "uid"));
      if (!isFree || !this.#outside.snapshots.has(textAt(content, "spec", "source", "snapshotHandle"))) return;
      await this.#send("PATCH", `${snapshotContents}/${imported}`, { spec: { volumeSnapshotRef: { uid } } });
    }
    const status = { boundVolumeSnapshotContentName: contentName, readyToUse: true };
    await this.#send("PATCH", `${collectionOf("VolumeSnapshot")}/${textAt(name)}/status`, { status });
  }

  /** A content that names a volume gets a new snapshot, which differs from every earlier one. */
  async #takeSnapshot(content: JsonObject): Promise<void> {
    if (fieldAt(content, "status") !== undefined) return;
    const { snapshots } = this.#outside;
    const imported = textAt(content, "spec", "source", "snapshotHandle");
    const snapshotHandle = imported || textAt(content, "metadata", "uid");
    if (imported === "") snapshots.set(snapshotHandle, `the data of day ${++this.#outside.days}`);
    const path = `${snapshotContents}/${textAt(content, "metadata", "name")}/status`;
    await this.#send("PATCH", path, withField({}, ["status", "snapshotHandle"], snapshotHandle));
  }

  /** A program reads its Secrets once, when it starts. */
  async #readEnvironment(pod: JsonObject): Promise<void> {
    const uid = textAt(pod, "metadata", "uid");
    if (textAt(pod, "status", "phase") !== "Running" || this.#outside.environments.has(uid)) return;
    const values: string[] = [];
    for (const source of listAt(listAt(pod, "spec", "containers")[0], "envFrom")) {
      const ref = { group: "", resource: "secrets", namespace, name: textAt(source, "secretRef", "name") };
      values.push(
        atob(textAt(await this.#versionOf(ref, Number(textAt(pod, "metadata", "resourceVersion"))), "data", "key")),
      );
    }
    this.#outside.environments.set(uid, values.join(", "));
  }

  #send(method: string, path: string, body?: JsonObject): ReturnType<Cluster["send"]> {
    const type = method === "PATCH" ? "application/merge-patch+json" : "application/json";
    return this.#cluster.send({ user: "operator", method, path, body, headers: { "content-type": type } });
  }
}
