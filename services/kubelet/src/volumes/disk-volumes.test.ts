// Tests the contents of a pod's volumes, their updates, recovery after a kubelet restart, and cleanup.
import { expect, test } from "vitest";
import { resources, type ConfigMap, type Pod, type Secret, type Volume } from "@keelson/api";
import { AppError, createPrng, encodeBase64, encodeBase64Url, text, utf8 } from "@keelson/base";
import { createMemoryApi } from "@keelson/memory-api";
import { volumeImageName } from "@keelson/pods";
import { createScope } from "@keelson/process";
import { createMemoryMachine, createVirtualClock, silentTelemetry } from "@keelson/sim";
import { withoutPlugins } from "../../test/plugin-node.ts";
import { CsiVolumes } from "../csi/csi-volumes.ts";
import { DiskVolumes } from "./disk-volumes.ts";
import { UsedObjects } from "./objects.ts";

const root = "/var/kubelet";
const podPath = `${root}/pods/u-1`;

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

async function setUp() {
  const clock = createVirtualClock(turn);
  const api = createMemoryApi(clock);
  const machine = createMemoryMachine();
  // The root directory is a symlink to another disk, so the mount table shows only /data.
  await machine.files.makeDirectory("/data", 0o755);
  await machine.files.link(root, "/data");
  const problems: string[] = [];
  const chances: string[] = [];
  let issued = 0;
  const client = Object.assign(api, {
    createSubresource: () => {
      issued++;
      const seconds = Math.floor(clock.wallMs() / 1000);
      const claims = encodeBase64Url(utf8(JSON.stringify({ iat: seconds, exp: seconds + 3600, jti: issued })));
      return Promise.resolve({ ok: true, object: { status: { token: `h.${claims}.s` } } });
    },
  });
  /** Starts a kubelet's volume manager; a later one finds this one's files. */
  const start = () => {
    const scope = createScope("test", { clock, onFailure: (_, error) => problems.push(String(error)) });
    const world = { client, clock, prng: createPrng("volumes"), logger: silentTelemetry.logger, scope };
    const volumes = new DiskVolumes({
      disk: { syncDirectory: () => Promise.resolve() },
      ...world,
      ...machine,
      objects: new UsedObjects(world),
      csi: new CsiVolumes({ ...world, ...machine, ...withoutPlugins, root }),
      root,
      clusterDomain: "cluster.local",
      allocatable: () => ({ memory: "4Gi" }),
      onUnblocked: (uid) => chances.push(uid),
      onProblem: (_, { message }) => problems.push(message),
    });
    return { scope, volumes };
  };
  return { clock, api, machine, problems, chances, start, issued: () => issued };
}

const podWith = (volumes: readonly Volume[], more: Partial<Pod> = {}): Pod => ({
  metadata: { name: "web", namespace: "shop", uid: "u-1", labels: { app: "web" } },
  spec: {
    containers: [{ name: "main", volumeMounts: volumes.map(({ name }) => ({ name, mountPath: `/${name}` })) }],
    volumes,
    serviceAccountName: "default",
  },
  ...more,
});
const config = (data: Record<string, string>, more: Partial<ConfigMap> = {}): ConfigMap => ({
  metadata: { name: "settings", namespace: "shop" },
  data,
  ...more,
});

async function contents({ files }: ReturnType<typeof createMemoryMachine>, path: string): Promise<string> {
  const pinned = await files.pin("/", path);
  return text(await files.read(pinned.path));
}

test("a ConfigMap, a Secret and labels are files, and follow their objects", async () => {
  const { api, clock, machine, problems, start } = await setUp();
  await api.create(resources.configmaps, config({ colour: "red" }));
  const secret: Secret = { metadata: { name: "key", namespace: "shop" }, data: { pin: encodeBase64(utf8("1234")) } };
  await api.create(resources.secrets, secret);
  const pod = podWith([
    { name: "conf", configMap: { name: "settings" } },
    { name: "sec", secret: { secretName: "key", defaultMode: 0o400 } },
    { name: "me", downwardAPI: { items: [{ path: "labels", fieldRef: { fieldPath: "metadata.labels" } }] } },
  ]);
  const { volumes, scope } = start();
  expect(await volumes.prepare(pod)).toBeUndefined();
  const at = (kind: string, path: string) => `${podPath}/volumes/kubernetes.io~${kind}/${path}`;
  expect(await contents(machine, at("configmap", "conf/colour"))).toBe("red");
  expect(await contents(machine, at("secret", "sec/pin"))).toBe("1234");
  expect(await contents(machine, at("downward-api", "me/labels"))).toBe('app="web"');
  await clock.advance(1_000);
  await api.patch(resources.configmaps, "shop/settings", { data: { colour: "blue" } }, { type: "merge" });
  volumes.changed({ ...pod, metadata: { ...pod.metadata, labels: { app: "shop" } } });
  await clock.advance(1_000);
  expect(await contents(machine, at("configmap", "conf/colour"))).toBe("blue");
  expect(await contents(machine, at("downward-api", "me/labels"))).toBe('app="shop"');
  expect(problems).toEqual([]);
  await scope.stop();
});

test("what is missing is named, and the pod is told when it may be there", async () => {
  const { api, chances, clock, start } = await setUp();
  const { volumes, scope } = start();
  const pod = podWith([{ name: "conf", configMap: { name: "settings", items: [{ key: "colour", path: "c" }] } }]);
  const said = (why: string) => ({ message: `MountVolume.SetUp failed for volume "conf" : ${why}` });
  expect(await volumes.prepare(pod)).toEqual(said('configmap "settings" not found'));
  await clock.advance(1_000);
  await api.create(resources.configmaps, config({ shape: "round" }));
  await clock.advance(1_000);
  expect(chances).toEqual([]);
  expect(await volumes.prepare(pod)).toEqual(said("configmap references non-existent config key: colour"));
  await api.patch(resources.configmaps, "shop/settings", { data: { colour: "red" } }, { type: "merge" });
  await clock.advance(1_000);
  expect(chances).toEqual(["u-1"]);
  expect(await volumes.prepare(pod)).toBeUndefined();
  await scope.stop();
});

test("a token is kept over a restart, replaced at 80 % of its life, and lives in memory only", async () => {
  const { clock, issued, machine, start } = await setUp();
  const pod = podWith([{ name: "t", projected: { sources: [{ serviceAccountToken: { path: "token" } }] } }]);
  const path = `${podPath}/volumes/kubernetes.io~projected/t`;
  const first = start();
  await first.volumes.prepare(pod);
  const before = await contents(machine, `${path}/token`);
  expect(text(await machine.files.read("/proc/self/mountinfo"))).toContain(`${path.replace(root, "/data")} rw - tmpfs`);
  await first.scope.stop();
  await clock.advance(1_000_000);
  const second = start();
  second.volumes.adopt(pod);
  await clock.advance(1_000);
  expect([await contents(machine, `${path}/token`), issued()]).toEqual([before, 1]);
  await clock.advance(2_000_000);
  expect(issued()).toBe(2);
  expect(await contents(machine, `${path}/token`)).not.toBe(before);
  await second.scope.stop();
});

test("nothing is left of a pod, nor of one that was deleted while no kubelet ran", async () => {
  const { machine, start } = await setUp();
  const pod = podWith([
    { name: "m", emptyDir: { medium: "Memory" } },
    { name: "d", emptyDir: {} },
  ]);
  const first = start();
  await first.volumes.prepare(pod);
  expect(await machine.files.look(`${podPath}/volumes/kubernetes.io~empty-dir/d`)).toMatchObject({ mode: 0o777 });
  const second = start();
  await second.volumes.removeUnknown((uid) => uid === "u-1");
  expect(await machine.files.list(`${root}/pods`)).toEqual(["u-1"]);
  await second.volumes.removeUnknown(() => false);
  expect(await machine.files.list(`${root}/pods`)).toEqual([]);
  expect(text(await machine.files.read("/proc/self/mountinfo"))).toBe("");
});

test("a pod without a proper uid never has a directory to delete", async () => {
  const { machine, start } = await setUp();
  const { volumes } = start();
  await volumes.prepare(podWith([{ name: "d", emptyDir: {} }]));
  for (const uid of ["", ".", "..", "a/../u-1"])
    await expect(volumes.release(uid)).rejects.toMatchObject({ code: "pod.uid" });
  expect(await machine.files.list(`${root}/pods`)).toEqual(["u-1"]);
});

test("pods that start at the same time do not disturb each other", async () => {
  const { machine, start } = await setUp();
  const { volumes } = start();
  const pods = ["u-1", "u-2", "u-3"].map((uid) => {
    const pod = podWith([{ name: "m", emptyDir: { medium: "Memory" } }]);
    return { ...pod, metadata: { ...pod.metadata, uid } };
  });
  expect(await Promise.all(pods.map((pod) => volumes.prepare(pod)))).toEqual([undefined, undefined, undefined]);
  await Promise.all(pods.map(({ metadata }) => volumes.release(metadata.uid)));
  expect(await machine.files.list(`${root}/pods`)).toEqual([]);
});

test("mounts: parts of volumes, the hosts file, the termination message", async () => {
  const { machine, start } = await setUp();
  const { volumes } = start();
  const volumeMounts = [
    { name: "d", mountPath: "/data" },
    { name: "d", mountPath: "/part", subPathExpr: "logs/$(POD)", readOnly: true },
  ];
  const container = { name: "main", volumeMounts, terminationMessagePath: "/dev/termination-log" };
  const pod = podWith([{ name: "d", emptyDir: {} }]);
  await volumes.prepare(pod);
  const request = { pod, container, attempt: 2, variables: new Map([["POD", "web"]]), podIps: ["10.0.0.7"] };
  const made = await volumes.mounts(request);
  const realPath = podPath.replace(root, "/data");
  expect(made).toMatchObject({
    ok: true,
    mounts: [
      { containerPath: "/data", hostPath: `${realPath}/volumes/kubernetes.io~empty-dir/d`, readonly: false },
      { containerPath: "/part", hostPath: `${realPath}/volume-subpaths/d/main/1`, readonly: true },
      { containerPath: "/etc/hosts", hostPath: `${realPath}/etc-hosts` },
      { containerPath: "/dev/termination-log", hostPath: `${realPath}/containers/main/2` },
    ],
  });
  expect(await contents(machine, `${podPath}/etc-hosts`)).toContain("10.0.0.7\tweb\n");
  const inVolume = `${podPath}/volumes/kubernetes.io~empty-dir/d/logs/web`;
  expect(await machine.files.look(inVolume)).toMatchObject({ kind: "directory", mode: 0o777 });
  await machine.files.write(`${podPath}/volume-subpaths/d/main/1/f`, utf8("x"), 0o644);
  expect(await machine.files.list(inVolume)).toEqual(["f"]);
  expect(await volumes.mounts({ ...request, variables: new Map() })).toEqual({
    ok: false,
    message: "missing value for POD",
  });
  await volumes.release("u-1");
  expect(await machine.files.list(`${root}/pods`)).toEqual([]);
});

test("a pod that waits for its claim starts soon after it is bound", async () => {
  const { api, chances, clock, machine, start } = await setUp();
  const { volumes, scope } = start();
  const pod = podWith([{ name: "data", persistentVolumeClaim: { claimName: "mine" } }]);
  const claim = {
    metadata: { name: "mine", namespace: "shop" },
    spec: { volumeName: "pv" },
    status: { phase: "Pending" },
  };
  await api.create(resources.persistentvolumeclaims, claim);
  expect(await volumes.prepare(pod)).toEqual({
    message: 'MountVolume.SetUp failed for volume "data" : error processing PVC shop/mine: PVC is not bound',
  });
  const made = await api.get(resources.persistentvolumeclaims, "shop/mine");
  const uid = made.ok ? made.object.metadata?.uid : undefined;
  const spec = { local: { path: "/var/data" }, claimRef: { uid } };
  await api.create(resources.persistentvolumes, { metadata: { name: "pv" }, spec });
  await machine.files.makeDirectory("/var/data", 0o755);
  await api.patch(
    resources.persistentvolumeclaims,
    "shop/mine",
    { status: { phase: "Bound" } },
    { type: "merge", subresource: "status" },
  );
  await clock.advance(6_000);
  expect(chances).toEqual(["u-1"]);
  expect(await volumes.prepare(pod)).toBeUndefined();
  await volumes.release("u-1");
  expect(await machine.files.look("/var/data")).toBeDefined();
  await scope.stop();
});

test("a claim that is being deleted serves a pod that has run, but no new pod", async () => {
  const { api, machine, start } = await setUp();
  const metadata = { name: "mine", namespace: "shop", finalizers: ["kubernetes.io/pvc-protection"] };
  await api.create(resources.persistentvolumeclaims, { metadata, spec: { volumeName: "pv" } });
  const bound = { status: { phase: "Bound" } };
  await api.patch(resources.persistentvolumeclaims, "shop/mine", bound, { type: "merge", subresource: "status" });
  const claim = await api.get(resources.persistentvolumeclaims, "shop/mine");
  const spec = { local: { path: "/var/data" }, claimRef: { uid: claim.ok ? claim.object.metadata?.uid : undefined } };
  await api.create(resources.persistentvolumes, { metadata: { name: "pv" }, spec });
  await machine.files.makeDirectory("/var/data", 0o755);
  await api.delete(resources.persistentvolumeclaims, "shop/mine");
  const { volumes, scope } = start();
  const pod = podWith([{ name: "data", persistentVolumeClaim: { claimName: "mine" } }]);
  expect((await volumes.prepare(pod))?.message).toContain("PVC is being deleted");
  const ran = { name: "main", containerID: "containerd://1", image: "", imageID: "", ready: false, restartCount: 0 };
  expect(await volumes.prepare({ ...pod, status: { containerStatuses: [ran] } })).toBeUndefined();
  await scope.stop();
});

test("an image volume is handed to a runtime that can mount it, read-only and with its subPath", async () => {
  const { volumes } = (await setUp()).start();
  const pod = podWith([{ name: "model", image: { reference: "model:1" } }]);
  expect(await volumes.prepare(pod)).toBeUndefined();
  const container = { name: "main", volumeMounts: [{ name: "model", mountPath: "/m", subPath: "small" }] };
  const images = new Map([[volumeImageName("model"), "sha256:1"]]);
  const features = {
    appArmor: false,
    imageVolumes: true,
    recursiveReadOnlyMounts: false,
    supplementalGroupsPolicy: false,
  };
  expect(
    await volumes.mounts({ pod, container, attempt: 0, variables: new Map(), podIps: [], images, features }),
  ).toEqual({
    ok: true,
    devices: [],
    mounts: [
      {
        containerPath: "/m",
        readonly: true,
        image: { image: "sha256:1", userSpecifiedImage: "model:1" },
        imageSubPath: "small",
      },
    ],
  });
});

test("variables are read only from regular files within the volume", async () => {
  const { machine, start } = await setUp();
  const { volumes } = start();
  const pod = podWith([{ name: "d", emptyDir: {} }]);
  await volumes.prepare(pod);
  const directory = `${podPath}/volumes/kubernetes.io~empty-dir/d`;
  await machine.files.write(`${directory}/own`, utf8("A='1'"), 0o644);
  await machine.files.write(`${podPath}/outside`, utf8("A='2'"), 0o644);
  await machine.files.link(`${directory}/link`, `${podPath}/outside`);
  await machine.files.makeDirectory(`${directory}/directory`, 0o755);
  const read = (path: string) => volumes.envFile(pod, { volumeName: "d", path, key: "A" });
  expect([await read("own"), await read("absent")]).toEqual(["A='1'", undefined]);
  for (const path of ["link", "directory"]) await expect(read(path)).rejects.toThrow("within its volume");
});

test("a container's next run replaces a stale subPath mount without looking at it", async () => {
  const { machine, start } = await setUp();
  const { files } = machine;
  const target = "/volume-subpaths/d/main/0";
  const mountCount = async (): Promise<number> =>
    text(await files.read("/proc/self/mountinfo")).split(target).length - 1;
  const pod = podWith([{ name: "d", emptyDir: {} }]);
  const container = { name: "main", volumeMounts: [{ name: "d", mountPath: "/d", subPath: "part" }] };
  const failIfMounted =
    <Rest extends unknown[], Result>(call: (path: string, ...rest: Rest) => Promise<Result>) =>
    async (path: string, ...rest: Rest): Promise<Result> => {
      if (path.includes(target) && (await mountCount()) > 0) throw new AppError("files.failed", "stale file handle");
      return await call(path, ...rest);
    };
  Object.assign(machine, {
    files: {
      ...files,
      look: failIfMounted(files.look.bind(files)),
      resolve: failIfMounted(files.resolve.bind(files)),
      remove: failIfMounted(files.remove.bind(files)),
    },
  });
  const { volumes } = start();
  for (const attempt of [0, 1]) {
    await volumes.prepare(pod);
    expect(await volumes.mounts({ pod, container, attempt, variables: new Map(), podIps: [] })).toMatchObject({
      ok: true,
    });
    expect(await mountCount()).toBe(1);
  }
});
