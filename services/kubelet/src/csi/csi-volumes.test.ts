// Proves that CSI volumes are set up and removed in the specification's order, whatever happens to the kubelet or the driver.
import { expect, test } from "vitest";
import {
  resources,
  volumeAttachmentName,
  type CSIDriverSpec,
  type PersistentVolumeSpec,
  type Pod,
  type Volume,
} from "@keelson/api";
import { encodeBase64, text, utf8 } from "@keelson/base";
import { volumeMetrics } from "@keelson/pods";
import { RpcError, rpcStatus } from "@keelson/ports";
import { TestCsiDriver } from "../../test/csi-driver.ts";
import { pluginNode, root, sha256 } from "../../test/plugin-node.ts";
import { PluginRegistry } from "../plugins/plugin-registry.ts";
import { DiskVolumes } from "../volumes/disk-volumes.ts";
import { UsedObjects } from "../volumes/objects.ts";
import { CsiVolumes } from "./csi-volumes.ts";

const id = { driver: "disk.example", volumeHandle: "h1" };
const volumeName = "kubernetes.io/csi/disk.example^h1";
const target = (uid: string): string => `${root}/pods/${uid}/volumes/kubernetes.io~csi/pv/mount`;
const [merge, status] = [{ type: "merge" }, { type: "merge", subresource: "status" }] as const;

function podOf(uid: string, source: Omit<Volume, "name"> = { persistentVolumeClaim: { claimName: "data" } }): Pod {
  const containers = [{ name: "main", volumeMounts: [{ name: "v", mountPath: "/v" }] }];
  return {
    metadata: { name: uid, namespace: "shop", uid },
    spec: { containers, volumes: [{ name: "v", ...source }], securityContext: { fsGroup: 7 } },
  };
}

async function setUp(driverSpec: CSIDriverSpec = { attachRequired: false }, volumeSpec: PersistentVolumeSpec = {}) {
  const node = await pluginNode();
  const { api, clock } = node;
  const driver = new TestCsiDriver(node);
  await api.create(resources.csidrivers, { metadata: { name: id.driver }, spec: driverSpec });
  const claim = await api.create(resources.persistentvolumeclaims, {
    metadata: { name: "data", namespace: "shop" },
    spec: { volumeName: "pv" },
  });
  await api.patch(
    resources.persistentvolumeclaims,
    "shop/data",
    { status: { phase: "Bound", capacity: { storage: "1Gi" } } },
    status,
  );
  const claimRef = { namespace: "shop", name: "data", uid: claim.ok ? claim.object.metadata.uid : "" };
  const spec = { csi: id, claimRef, accessModes: ["ReadWriteOnce"], capacity: { storage: "1Gi" }, ...volumeSpec };
  await api.create(resources.persistentvolumes, { metadata: { name: "pv" }, spec });
  await node.serve("/tmp/csi.sock", driver.methods());
  const info = { type: "CSIPlugin", name: id.driver, endpoint: "/tmp/csi.sock", supportedVersions: ["1.0.0"] };
  const told = await node.announce("disk.sock", info);
  const start = () => {
    const { world, kill } = node.boot();
    const csi = new CsiVolumes(world);
    const quiet = {
      onUnblocked: () => undefined,
      onProblem: () => undefined,
      allocatable: () => ({}),
      clusterDomain: "",
    };
    const volumes = new DiskVolumes({
      ...world,
      ...quiet,
      disk: { syncDirectory: () => Promise.resolve() },
      csi,
      objects: new UsedObjects(world),
    });
    const registry = new PluginRegistry({ ...world, handlers: new Map([["CSIPlugin", csi.drivers]]) });
    world.scope.run("plug-ins", (own) => registry.follow(own));
    world.scope.run("csi", (own) => csi.follow(own));
    /** Whether the pod's volumes are ready after a while. */
    const run = async (pod: Pod): Promise<boolean> => {
      let isReady = false;
      for (const ms of [10_000, 1]) {
        void volumes.prepare(pod).then((problem) => (isReady = problem === undefined));
        await clock.advance(ms);
      }
      return isReady;
    };
    /** Whether the pod's directory is gone after a few attempts. */
    const remove = async (uid: string): Promise<boolean> => {
      for (let attempt = 0; attempt < 2; attempt++) {
        void volumes.release(uid).catch(() => undefined);
        await clock.advance(5_000);
      }
      return (await node.files.look(`${root}/pods/${uid}`)) === undefined;
    };
    return { csi, volumes, kill, run, remove };
  };
  const attach = async (): Promise<void> => {
    const name = volumeAttachmentName(id, "n1", sha256);
    await api.create(resources.volumeattachments, {
      metadata: { name },
      spec: { attacher: id.driver, nodeName: "n1", source: {} },
    });
    await api.patch(
      resources.volumeattachments,
      name,
      { status: { attached: true, attachmentMetadata: { lun: "3" } } },
      status,
    );
    await api.patch(
      resources.nodes,
      "n1",
      { status: { volumesAttached: [{ name: volumeName, devicePath: "" }] } },
      status,
    );
  };
  const askToGrow = async (): Promise<void> => {
    await api.patch(resources.persistentvolumes, "pv", { spec: { capacity: { storage: "2Gi" } } }, merge);
    const pending = {
      allocatedResourceStatuses: { storage: "NodeResizePending" },
      conditions: [{ type: "FileSystemResizePending", status: "True" }],
    };
    await api.patch(resources.persistentvolumeclaims, "shop/data", { status: pending }, status);
  };
  const inUse = async () => (await node.readNode()).status?.volumesInUse ?? [];
  const messages = () => [...new Set(node.events.map(({ reason, message }) => `${reason}: ${message}`))];
  return { ...node, driver, info, told, start, attach, askToGrow, inUse, messages };
}

test("a volume is in use before it is mounted, is staged once, and is unstaged after its last pod", async () => {
  const secret = { namespace: "vault", name: "key" };
  const t = await setUp(
    { podInfoOnMount: true, fsGroupPolicy: "File" },
    { csi: { ...id, nodeStageSecretRef: secret }, mountOptions: ["noatime"] },
  );
  await t.api.create(resources.secrets, { metadata: secret, data: { pin: encodeBase64(utf8("1234")) } });
  const kubelet = t.start();
  await t.clock.advance(1_000);
  expect(await kubelet.run(podOf("a"))).toBe(false);
  expect([await t.inUse(), t.driver.calls, t.messages()]).toEqual([[volumeName], [], []]);
  await t.attach();
  expect([await kubelet.run(podOf("a")), await kubelet.run(podOf("b"))]).toEqual([true, true]);
  expect(t.driver.requests("stage")).toMatchObject([
    {
      publishContext: { lun: "3" },
      secrets: { pin: "1234" },
      volumeCapability: { mount: { mountFlags: ["noatime"] } },
    },
  ]);
  expect(t.driver.requests("publish")[0]).toMatchObject({
    targetPath: target("a"),
    volumeContext: { "csi.storage.k8s.io/pod.name": "a" },
  });
  expect((await t.files.look("/disks/h1"))?.gid).toBe(7);
  expect(kubelet.csi.usage()[0]).toMatchObject({ podUid: "a", claim: "shop/data", usedBytes: 30 });
  expect(volumeMetrics(kubelet.csi.usage()).match(/^.*used_bytes\{.*$/gm)).toEqual([
    'kubelet_volume_stats_used_bytes{namespace="shop",persistentvolumeclaim="data"} 30',
  ]);
  expect([await kubelet.remove("a"), await t.inUse(), t.driver.mounted.size]).toEqual([true, [volumeName], 2]);
  expect([await kubelet.remove("b"), await t.inUse(), t.driver.mounted.size]).toEqual([true, [], 0]);
  expect([t.driver.breaches, t.crashes]).toEqual([[], []]);
});

const moments = ["stage", "publish", "expand", "unpublish", "unstage"].flatMap((call) =>
  ["before", "after"].map((moment) => [call, moment]),
);

test.each(moments)(
  "a kubelet that is killed in the call %s, %s its effect, leaves nothing behind",
  async (call, moment) => {
    const t = await setUp({});
    await t.attach();
    let kubelet = t.start();
    let kills = 0;
    t.driver.intercept = (...now) => {
      if (now.join() !== `${call},${moment}` || kills++ > 0) return;
      kubelet.kill();
      kubelet = t.start();
    };
    await kubelet.run(podOf("a"));
    expect(await kubelet.run(podOf("a"))).toBe(true);
    await t.files.write(`${target("a")}/file`, utf8("kept"), 0o644);
    await t.askToGrow();
    for (let round = 0; round < 4; round++) await kubelet.run(podOf("a"));
    const grown = { capacity: { storage: "2Gi" }, conditions: [] };
    expect(await t.api.get(resources.persistentvolumeclaims, "shop/data")).toMatchObject({ object: { status: grown } });
    await kubelet.remove("a");
    expect(await kubelet.remove("a")).toBe(true);
    expect(kills).toBeGreaterThan(0);
    expect([t.driver.mounted.size, t.driver.breaches, await t.inUse(), t.crashes]).toEqual([0, [], [], []]);
    expect(text(await t.files.read("/disks/h1/file"))).toBe("kept");
  },
);

test("a publish that timed out is undone; one that was rejected needs no driver to clean up", async () => {
  const t = await setUp();
  const kubelet = t.start();
  t.driver.intercept = (call, moment) => {
    if (call === "publish" && moment === "after") throw new RpcError(rpcStatus.deadlineExceeded, "slow");
  };
  expect([await kubelet.run(podOf("a")), await kubelet.remove("a"), t.driver.mounted.size]).toEqual([false, true, 0]);
  t.driver.intercept = () => {
    throw new RpcError(rpcStatus.invalidArgument, "no");
  };
  expect([await kubelet.run(podOf("b")), await kubelet.remove("b")]).toEqual([false, true]);
  expect(t.messages()).toContain(
    'FailedMount: MountVolume.SetUp failed for volume "pv" : rpc error: code = InvalidArgument desc = no',
  );
});

test("without its driver, a restarted kubelet uses a mounted volume and does not remove it", async () => {
  const t = await setUp({});
  await t.attach();
  const first = t.start();
  await first.run(podOf("a"));
  first.kill();
  await t.unserve(`${root}/plugins_registry/disk.sock`);
  const second = t.start();
  const told = t.events.length;
  expect([await second.run(podOf("a")), t.events.slice(told)]).toEqual([true, []]);
  expect(await second.remove("a")).toBe(false);
  expect([t.driver.mounted.size, await t.inUse()]).toEqual([2, [volumeName]]);
  await t.announce("disk.sock", t.info);
  expect([await second.remove("a"), t.driver.mounted.size, await t.inUse()]).toEqual([true, 0, []]);
});

test("a call that hangs delays only its own volume", async () => {
  const t = await setUp({ attachRequired: false, volumeLifecycleModes: ["Persistent", "Ephemeral"] });
  const kubelet = t.start();
  t.driver.intercept = (call) => (call === "stage" ? new Promise(() => undefined) : undefined);
  expect([await kubelet.run(podOf("a")), await kubelet.run(podOf("b", { csi: { driver: id.driver } }))]).toEqual([
    false,
    true,
  ]);
  expect(t.driver.requests("publish")).toMatchObject([{ volumeId: `csi-${sha256("bv")}`, stagingTargetPath: "" }]);
});

test("inline volumes need the driver's consent, and ReadWriteOncePod admits one pod", async () => {
  const t = await setUp(undefined, { accessModes: ["ReadWriteOncePod"] });
  const kubelet = t.start();
  const pods = [podOf("a"), podOf("b"), podOf("c", { csi: { driver: id.driver } })];
  for (const pod of pods) expect(await kubelet.run(pod)).toBe(pod === pods[0]);
  expect(t.messages().join()).toMatch(/already in use by another pod.*volume mode "Ephemeral" not supported/);
});

test("a block volume is a device, and is rejected as a mount", async () => {
  const t = await setUp(undefined, { volumeMode: "Block" });
  const { run, volumes } = t.start();
  const pod = podOf("a");
  await run(pod);
  const request = { pod, attempt: 0, variables: new Map(), podIps: [] };
  expect(
    await volumes.mounts({
      ...request,
      container: { name: "main", volumeDevices: [{ name: "v", devicePath: "/dev/x" }] },
    }),
  ).toMatchObject({
    devices: [{ containerPath: "/dev/x", hostPath: `${root}/plugins/kubernetes.io/csi/volumeDevices/publish/pv/a` }],
  });
  expect(
    await volumes.mounts({ ...request, container: { name: "main", volumeMounts: [{ name: "v", mountPath: "/v" }] } }),
  ).toEqual({
    ok: false,
    message: "volume v has volumeMode Block, but is specified in volumeMounts",
  });
});

test("tokens go to a driver that asks for them, each time it is published again", async () => {
  const t = await setUp({
    attachRequired: false,
    requiresRepublish: true,
    tokenRequests: [{ audience: "vault" }],
    serviceAccountTokenInSecrets: true,
  });
  Object.assign(t.api, {
    createSubresource: () => Promise.resolve({ ok: true, object: { status: { token: "secret" } } }),
  });
  await t.start().run(podOf("a"));
  await t.clock.advance(60_000);
  const request = {
    secrets: { "csi.storage.k8s.io/serviceAccount.tokens": expect.stringContaining('{"vault":{"token":"secret"') },
  };
  expect(t.driver.requests("publish")).toMatchObject([request, request]);
});

test("an expansion that the driver cannot do is reported in the claim and not repeated", async () => {
  const t = await setUp();
  await t.start().run(podOf("a"));
  t.driver.intercept = () => {
    throw new RpcError(rpcStatus.outOfRange, "too large");
  };
  await t.askToGrow();
  await t.clock.advance(60_000);
  expect(await t.api.get(resources.persistentvolumeclaims, "shop/data")).toMatchObject({
    object: {
      status: { capacity: { storage: "1Gi" }, allocatedResourceStatuses: { storage: "NodeResizeInfeasible" } },
    },
  });
  expect(t.driver.requests("expand")).toHaveLength(1);
});

test("the CSINode follows a driver through a rolling update, and unusable plug-ins are told why", async () => {
  const t = await setUp();
  t.driver.info = { nodeId: "id-1", maxVolumesPerNode: 4, accessibleTopology: { segments: { zone: "a" } } };
  const old = await t.announce("old.sock", { ...t.info, name: "old.example", supportedVersions: ["0.3.0"] });
  const odd = await t.announce("odd.sock", { ...t.info, type: "Toaster" });
  t.start();
  const drivers = async () => {
    await t.clock.advance(2_000);
    const found = await t.api.get(resources.csinodes, "n1");
    return found.ok ? found.object.spec.drivers : undefined;
  };
  const entry = { name: id.driver, nodeID: "id-1", topologyKeys: ["zone"], allocatable: { count: 4 } };
  expect(await drivers()).toEqual([entry]);
  expect([t.told[0], old[0], odd[0]]).toEqual([
    "registered",
    expect.stringContaining("needs version 1"),
    "no handler registered for plugin type: Toaster",
  ]);
  expect((await t.readNode()).metadata).toMatchObject({
    labels: { zone: "a" },
    annotations: { "csi.volume.kubernetes.io/nodeid": '{"disk.example":"id-1"}' },
  });
  await t.announce("next.sock", t.info);
  await drivers();
  await t.unserve(`${root}/plugins_registry/disk.sock`);
  expect(await drivers()).toEqual([entry]);
  t.driver.info = { ...t.driver.info, nodeId: "id-2" };
  await t.announce("next.sock", t.info);
  expect(await drivers()).toEqual([{ ...entry, nodeID: "id-2" }]);
  await t.unserve(`${root}/plugins_registry/next.sock`);
  expect([await drivers(), t.crashes]).toEqual([[], []]);
});

test("the node's volume limit follows its driver, at the period of the CSIDriver", async () => {
  const t = await setUp({ attachRequired: false, nodeAllocatableUpdatePeriodSeconds: 10 });
  t.start();
  for (const count of [8, 5]) {
    t.driver.info = { nodeId: "id-1", maxVolumesPerNode: count };
    await t.clock.advance(20_000);
    expect(await t.api.get(resources.csinodes, "n1")).toMatchObject({
      object: { spec: { drivers: [{ allocatable: { count } }] } },
    });
  }
});

test("a pod names one claim in several volumes", async () => {
  const t = await setUp();
  const kubelet = t.start();
  const volumes = [false, true].map((readOnly, i) => ({
    name: `v${i}`,
    persistentVolumeClaim: { claimName: "data", readOnly },
  }));
  const container = { name: "main", volumeMounts: volumes.map(({ name }) => ({ name, mountPath: `/${name}` })) };
  for (const order of [volumes, volumes.toReversed()]) {
    const pod = { ...podOf("a"), spec: { containers: [container], volumes: order } };
    expect(await kubelet.run(pod)).toBe(true);
    expect(
      await kubelet.volumes.mounts({ pod, container, attempt: 0, variables: new Map(), podIps: [] }),
    ).toMatchObject({
      mounts: [
        { hostPath: target("a"), readonly: false },
        { hostPath: target("a"), readonly: true },
      ],
    });
    expect(t.driver.requests("publish")).toMatchObject([{ readonly: false }]);
    expect([await kubelet.remove("a"), t.driver.mounted.size, t.driver.breaches]).toEqual([true, 0, []]);
    t.driver.calls.length = 0;
  }
});
