// CSI volumes: the calls that a driver gets, and what the controller manager and the kubelet write to the API.
import type { Pod } from "@keelson/api";
import { shell } from "../../manifests.ts";
import type { Context, Scenario } from "../../scenario.ts";
import { claimStatus } from "../workloads/volumes.ts";
import { startDriver, type ScenarioDriver } from "./csi-driver.ts";
import { createPod, deleted, observeEvent, secret, withVolume } from "./steps.ts";

const claim = { persistentVolumeClaim: { claimName: "data" } };
const onFirst = { nodeName: "node-1" };

async function bindClaim(t: Context, csi: object, volumeMode: string): Promise<void> {
  const both = { accessModes: ["ReadWriteOnce"], storageClassName: t.namespace, volumeMode };
  const claimRef = { namespace: t.namespace, name: "data" };
  const own = {
    capacity: { storage: "1Mi" },
    csi: { volumeHandle: "disk-1", ...csi },
    claimRef,
    mountOptions: ["noatime"],
  };
  await t.create({
    kind: "StorageClass",
    metadata: { name: t.namespace },
    provisioner: "csi.test",
    allowVolumeExpansion: true,
  });
  await t.create({ kind: "PersistentVolume", metadata: { name: t.namespace }, spec: { ...both, ...own } });
  const spec = { ...both, volumeName: t.namespace, resources: { requests: { storage: "1Mi" } } };
  await t.create({ kind: "PersistentVolumeClaim", metadata: { name: "data" }, spec });
  await t.until("PersistentVolumeClaim", "data", ({ status }) => status?.phase === "Bound");
}

/** An inline volume's ID is a hash of the pod's UID. */
function observeCalls(t: Context, { calls }: ScenarioDriver): void {
  t.observe("order", [...calls.keys()]);
  for (const [name, request] of calls)
    t.observe(name, JSON.parse(JSON.stringify(request).replace(/csi-[0-9a-f]{64}/, "csi-HASH")));
}

/** Plays the attacher and the resizer. */
async function attachAndGrow(t: Context): Promise<void> {
  const driver = await startDriver(t, { podInfoOnMount: true });
  const reference = { namespace: t.namespace, name: "key" };
  const secrets = { nodeStageSecretRef: reference, nodePublishSecretRef: reference, nodeExpandSecretRef: reference };
  await t.create(secret("key", { pin: "1234" }));
  await bindClaim(
    t,
    { driver: driver.name, fsType: "ext4", volumeAttributes: { tier: "fast" }, ...secrets },
    "Filesystem",
  );
  const attachments = async () =>
    (await t.list("VolumeAttachment")).filter(({ spec }) => JSON.stringify(spec).includes(driver.name));
  const setup = withVolume(claim, { spec: { ...onFirst, securityContext: { fsGroup: 2000 } } });
  await createPod(t, undefined, setup);
  const first = await t.eventually("an attachment", async () => (await attachments())[0]);
  t.observe("attachment", { name: first.metadata?.name, spec: first["spec"] });
  await t.patch("VolumeAttachment", `${first.metadata?.name}/status`, {
    status: { attached: true, attachmentMetadata: { lun: "3" } },
  });
  await t.ready("p");
  await observeEvent(t, "SuccessfulAttachVolume");
  t.observe("owner", await t.sh("p", "stat -c '%a %g' /v"));
  const { volumesAttached = [], volumesInUse = [] } = (await t.get("Node", "node-1")).status ?? {};
  t.observe(
    "node",
    [...volumesAttached, ...volumesInUse].filter((entry) => JSON.stringify(entry).includes(driver.name)),
  );

  const storage = { storage: "2Mi" };
  await t.patch("PersistentVolumeClaim", "data", { spec: { resources: { requests: storage } } });
  await t.patch("PersistentVolume", t.namespace, { spec: { capacity: storage } });
  const conditions = [{ type: "FileSystemResizePending", status: "True" }];
  const pending = {
    allocatedResources: storage,
    allocatedResourceStatuses: { storage: "NodeResizePending" },
    conditions,
  };
  await t.patch("PersistentVolumeClaim", "data/status", { status: pending });
  const grown = await t.until("PersistentVolumeClaim", "data", ({ status }) => status?.capacity?.["storage"] === "2Mi");
  t.observe("grown", claimStatus(grown));

  await t.pod("second", { ...setup.spec, nodeName: "node-2", containers: [shell("main", undefined, setup.container)] });
  t.observe("second node", (await t.event("second", "FailedAttachVolume")).message);
  t.observe("attachments", (await attachments()).length);
  await deleted(t);
  await t.eventually("the volume moves", async () => JSON.stringify(await attachments()).includes("node-2"));
  t.observe(
    "moved",
    (await attachments()).map(({ spec }) => spec),
  );
  observeCalls(t, driver);
}

async function inline(t: Context): Promise<void> {
  const driver = await startDriver(t, { podInfoOnMount: true, volumeLifecycleModes: ["Ephemeral"] });
  const csi = {
    driver: driver.name,
    fsType: "xfs",
    readOnly: true,
    volumeAttributes: { size: "1" },
    nodePublishSecretRef: { name: "key" },
  };
  await createPod(t, undefined, withVolume({ csi }, { spec: onFirst, objects: [secret("key", { pin: "1234" })] }));
  await t.ready("p");
  t.observe("write", await t.sh("p", "touch /v/file 2>&1 || true"));
  await deleted(t);
  observeCalls(t, driver);
}

async function block(t: Context): Promise<void> {
  const driver = await startDriver(t, { attachRequired: false });
  await bindClaim(t, { driver: driver.name }, "Block");
  const container = { volumeDevices: [{ name: "v", devicePath: "/dev/data" }] };
  await createPod(t, undefined, { container, spec: { ...onFirst, volumes: [{ name: "v", ...claim }] } });
  await t.ready("p");
  t.observe("device", await t.sh("p", "echo raw | dd of=/dev/data conv=fsync 2>/dev/null; stat -c %F /dev/data"));
  await t.patch("Pod", "p/ephemeralcontainers", {
    spec: { ephemeralContainers: [shell("debug", "head -c 3 /dev/data", container)] },
  });
  await t.until("Pod", "p", ({ status }: Pod) => status?.ephemeralContainerStatuses?.[0]?.state?.terminated);
  t.observe("ephemeral container", await t.logs("p", { container: "debug" }));
  await deleted(t);
  await t.eventually("unstaging", () => driver.calls.has("unstage"));
  observeCalls(t, driver);
}

async function dataSources(t: Context): Promise<void> {
  await t.create({ kind: "StorageClass", metadata: { name: t.namespace }, provisioner: "csi.test" });
  const snapshot = { apiGroup: "snapshot.storage.k8s.io", kind: "VolumeSnapshot", name: "monday" };
  const cases = {
    snapshot: { dataSource: snapshot },
    clone: { dataSourceRef: { kind: "PersistentVolumeClaim", name: "snapshot" } },
    populator: { dataSourceRef: { apiGroup: "example.com", kind: "Seed", name: "a" } },
    foreign: { dataSourceRef: { ...snapshot, namespace: "other" } },
  };
  for (const [name, source] of Object.entries(cases)) {
    const wanted = {
      accessModes: ["ReadWriteOnce"],
      storageClassName: t.namespace,
      resources: { requests: { storage: "1Mi" } },
    };
    await t.create({ kind: "PersistentVolumeClaim", metadata: { name }, spec: { ...wanted, ...source } });
    await t.event(name, "ExternalProvisioning");
    const { metadata, spec } = await t.get("PersistentVolumeClaim", name);
    const provisioner = metadata.annotations?.["volume.kubernetes.io/storage-provisioner"];
    t.observe(name, { provisioner, dataSource: spec?.dataSource, dataSourceRef: spec?.dataSourceRef });
  }
}

async function released(t: Context): Promise<void> {
  await bindClaim(t, { driver: "csi.test" }, "Filesystem");
  await t.patch("PersistentVolume", t.namespace, { spec: { persistentVolumeReclaimPolicy: "Delete" } });
  await t.delete("PersistentVolumeClaim", "data");
  await t.eventually(
    "the release",
    async () => (await t.get("PersistentVolume", t.namespace)).status?.phase !== "Bound",
  );
  await t.sleep(3);
  t.observe("phase", (await t.get("PersistentVolume", t.namespace)).status?.phase);
}

const fieldsOf = (path: string, names: string): readonly string[] => names.split(" ").map((name) => `${path}.${name}`);

export const scenarios: readonly Scenario[] = [
  {
    name: "a CSI volume is attached, mounted, grown, and moved to another node",
    slow: true,
    timeoutSeconds: 300,
    run: attachAndGrow,
  },
  {
    name: "an inline CSI volume is published without staging",
    slow: true,
    fields: fieldsOf("Volume.csi", "driver fsType nodePublishSecretRef readOnly volumeAttributes"),
    run: inline,
  },
  {
    name: "a CSI block volume is a device in containers",
    slow: true,
    fields: [...fieldsOf("Container.volumeDevices", "name devicePath"), "EphemeralContainer.volumeDevices"],
    run: block,
  },
  { name: "a static CSI volume is left for its driver to delete", slow: true, run: released },
  {
    name: "a claim's data source is handed to the external provisioner",
    fields: [
      ...fieldsOf("PersistentVolumeClaimSpec.dataSource", "apiGroup kind name"),
      ...fieldsOf("PersistentVolumeClaimSpec.dataSourceRef", "apiGroup kind name namespace"),
    ],
    run: dataSources,
  },
];
