// Tests `local` and `nfs` volumes in a pod's directory. The file server here can hang, and then no call of the kubelet's own
// process may touch its mounts. test/interop/vm/scenarios/nfs.ts does the same with a real server.
import {
  localPath,
  type PersistentVolume,
  type Pod,
  resources,
  restoredVolume,
  type Volume,
  volumeAnnotations,
  type VolumeMount,
} from "@keelson/api";
import { AppError, createPrng, utf8 } from "@keelson/base";
import { createMemoryApi } from "@keelson/memory-api";
import type { FileTree, Programs } from "@keelson/ports";
import { createScope } from "@keelson/process";
import { createMemoryMachine, createVirtualClock, silentTelemetry } from "@keelson/sim";
import { assert, expect, onTestFinished, test } from "vitest";
import { root, withoutPlugins } from "../../test/plugin-node.ts";
import { CsiVolumes } from "../csi/csi-volumes.ts";
import type { ContainerMounts } from "./contract.ts";
import { DiskVolumes } from "./disk-volumes.ts";
import { Mounts } from "./mounts.ts";
import { UsedObjects } from "./objects.ts";

const server = { server: "files.example", path: "/export" };
const claim = { name: "data", persistentVolumeClaim: { claimName: "mine" } };
const directory = "/var/volume";
const provisioned: PersistentVolume = {
  metadata: {
    name: "pv",
    annotations: { [localPath.createAnnotation]: "true", [volumeAnnotations.provisionedBy]: localPath.provisioner },
  },
  spec: { local: { path: directory } },
};

class TestNode {
  readonly clock = createVirtualClock(() => new Promise((resolve) => setImmediate(resolve)));
  readonly api = createMemoryApi(this.clock);
  readonly machine = createMemoryMachine();
  server: "up" | "refuses" | "hangs" | "no client" = "up";
  /** The arguments of each `mount.nfs`. */
  readonly attempts: string[] = [];
  readonly events: string[] = [];
  readonly unblocked: string[] = [];
  /** The calls that would have taken a thread of the kubelet for ever, had the server hung. */
  readonly unsafeCalls: string[] = [];

  /** Starts a kubelet's volume manager, which finds the mounts of earlier ones. */
  start(): DiskVolumes {
    const { clock } = this;
    const failures: unknown[] = [];
    const scope = createScope("test", { clock, onFailure: (_, error) => failures.push(error) });
    const base = { client: this.api, clock, prng: createPrng("nfs"), logger: silentTelemetry.logger, scope };
    const world = { ...base, files: this.#files(), programs: this.#programs(), root };
    onTestFinished(async () => {
      await scope.stop();
      assert.deepEqual([failures, this.unsafeCalls], [[], []]);
    });
    return new DiskVolumes({
      disk: { syncDirectory: () => Promise.resolve() },
      ...world,
      objects: new UsedObjects(world),
      csi: new CsiVolumes({ ...world, ...withoutPlugins }),
      clusterDomain: "cluster.local",
      allocatable: () => ({}),
      onUnblocked: (uid) => this.unblocked.push(uid),
      onProblem: (_, { message, reason = "FailedMount" }) => this.events.push(`${reason}: ${message}`),
    });
  }

  /** Binds the claim `mine` to the volume. */
  async bind(volume: PersistentVolume): Promise<void> {
    const claims = resources.persistentvolumeclaims;
    const made = await this.api.create(claims, {
      metadata: { name: "mine", namespace: "shop" },
      spec: { volumeName: "pv" },
    });
    await this.api.patch(claims, "shop/mine", { status: { phase: "Bound" } }, { type: "merge", subresource: "status" });
    const claimRef = { uid: made.ok ? made.object.metadata.uid : undefined };
    await this.api.create(resources.persistentvolumes, { ...volume, spec: { ...volume.spec, claimRef } });
  }

  /** Prepares the pod, gives its mounts time, and returns those of its container. */
  async run(volumes: DiskVolumes, pod: Pod): Promise<ContainerMounts> {
    await volumes.prepare(pod);
    await this.clock.advance(1_000);
    assert.equal(await volumes.prepare(pod), undefined);
    const container = pod.spec?.containers[0] ?? { name: "" };
    const mounts = volumes.mounts({ pod, container, attempt: 0, variables: new Map(), podIps: [] });
    await this.clock.advance(20_000);
    return await mounts;
  }

  async mounted(): Promise<readonly string[]> {
    return (await new Mounts(this.machine).table()).map(({ target }) => target.replace(`${root}/pods/`, ""));
  }

  #files(): FileTree {
    const { files } = this.machine;
    const check = async (call: string, path: string): Promise<void> => {
      const remote = (await new Mounts(this.machine).table()).filter(({ type }) => type === "nfs4");
      if (remote.some(({ target }) => `${path}/`.startsWith(`${target}/`))) this.unsafeCalls.push(`${call} ${path}`);
    };
    return {
      ...files,
      look: (path, options) => check("look", path).then(() => files.look(path, options)),
      list: (path) => check("list", path).then(() => files.list(path)),
      resolve: (path) => check("resolve", path).then(() => files.resolve(path)),
      change: (path, owner) => check("change", path).then(() => files.change(path, owner)),
      pin: async (base, path, options) => {
        if (options?.timeoutMs === undefined) await check("pin", base);
        return await files.pin(base, path, options);
      },
    };
  }

  #programs(): Programs {
    const { programs } = this.machine;
    return {
      run: async (command, args, { timeoutMs = 30_000 } = {}) => {
        if (command === "mount.nfs") this.attempts.push(args.join(" ").replace(`${root}/pods/`, ""));
        if (command === "mount" && args[1]?.startsWith("remount,") === true) {
          this.attempts.push(args.join(" ").replace(`${root}/pods/`, ""));
          return { code: 0, stdout: "", stderr: "" };
        }
        // The kernel detaches a mount before it waits for the server.
        const local = command === "mount" || command === "umount" ? await programs.run(command, args) : undefined;
        if (this.server === "hangs" && command !== "mount") {
          await new Promise<void>((resolve) => this.clock.after(timeoutMs, resolve));
          throw new AppError("program.timeout", `${command} did not end`);
        }
        if (command !== "mount.nfs") return local ?? { code: 0, stdout: "", stderr: "" };
        if (this.server === "no client") throw new AppError("program.missing", "there is no such program");
        if (this.server === "refuses") return { code: 32, stdout: "", stderr: "mount.nfs: access denied\n" };
        return await programs.run("mount", ["-t", "nfs4", ...args.slice(0, 2)]);
      },
    };
  }
}

function podWith(
  volumes: readonly Volume[],
  more: { uid?: string; fsGroup?: number; mount?: Partial<VolumeMount> } = {},
): Pod {
  const { uid = "u", fsGroup, mount } = more;
  const volumeMounts = volumes.map(({ name }) => ({ name, mountPath: `/${name}`, ...mount }));
  return {
    metadata: { name: uid, namespace: "shop", uid },
    spec: { containers: [{ name: "main", volumeMounts }], volumes, securityContext: { fsGroup } },
  };
}

test("a provisioned volume is created, is in the pod's directory for backup tools, and outlives the pod", async () => {
  const node = new TestNode();
  const { files } = node.machine;
  await node.bind(provisioned);
  const volumes = node.start();
  expect(await node.run(volumes, podWith([claim]))).toMatchObject({ mounts: [{ hostPath: directory }] });
  expect(await files.look(directory)).toMatchObject({ mode: 0o777 });
  await files.write(`${directory}/rows`, utf8("1"), 0o600);
  expect(await files.list(`${root}/pods/u/volumes/kubernetes.io~local-volume/pv`)).toEqual(["rows"]);
  await node.run(node.start(), podWith([claim]));
  expect(await node.mounted()).toHaveLength(1);
  await volumes.release("u");
  expect([await node.mounted(), await files.list(`${root}/pods`), await files.list(directory)]).toEqual([
    [],
    [],
    ["rows"],
  ]);
});

test.each([
  ["local", provisioned],
  ["hostPath", { ...provisioned, spec: { hostPath: { path: directory, type: "DirectoryOrCreate" } } }],
])("no container starts on a %s volume whose directory has vanished, until it is back", async (_, volume) => {
  const node = new TestNode();
  const { files } = node.machine;
  await node.bind(volume);
  const volumes = node.start();
  await node.run(volumes, podWith([claim]));
  await files.rename(directory, "/var/elsewhere");
  const missing = { message: expect.stringContaining("the data of PersistentVolume pv is missing") };
  expect(await volumes.prepare(podWith([claim]))).toEqual(missing);
  expect(await node.start().prepare(podWith([claim], { uid: "next" }))).toEqual(missing);
  await files.rename("/var/elsewhere", directory);
  expect(await volumes.prepare(podWith([claim]))).toBeUndefined();
});

test("a volume that undo restores is never created empty", async () => {
  const node = new TestNode();
  await node.bind(restoredVolume(provisioned, ""));
  expect((await node.start().prepare(podWith([claim])))?.message).toContain(`${directory} is not a directory`);
});

test("fsGroup is applied for the first pod, and not under a pod that runs", async () => {
  const node = new TestNode();
  const { files } = node.machine;
  await node.bind(provisioned);
  const first = podWith([claim], { fsGroup: 7 });
  await node.run(node.start(), first);
  expect(await files.look(directory)).toMatchObject({ gid: 7, mode: 0o2777 });
  await files.write(`${directory}/key`, utf8("1"), 0o600);
  const restarted = node.start();
  await node.run(restarted, first);
  await node.run(restarted, podWith([claim], { uid: "other", fsGroup: 8 }));
  expect(node.events).toEqual([
    "AlreadyMountedVolume: The requested fsGroup is 8, but the volume pv has GID 7. The volume may not be shareable.",
  ]);
  // The pod was started without such a mount.
  await new Mounts(node.machine).clear(root);
  node.start().adopt(first);
  await node.clock.advance(1_000);
  expect(await node.mounted()).toHaveLength(1);
  expect(await files.look(`${directory}/key`)).toMatchObject({ gid: 0, mode: 0o600 });
});

test("an export is mounted once, with the volume's options, and without fsGroup or a new label", async () => {
  const node = new TestNode();
  await node.bind({ metadata: { name: "pv" }, spec: { nfs: server, mountOptions: ["nfsvers=4.1", "bg"] } });
  const readOnlyClaim = { name: "view", persistentVolumeClaim: { claimName: "mine", readOnly: true } };
  const inline = { name: "own", nfs: { server: "fd00::1", path: "/a", readOnly: true } };
  const pod = podWith([readOnlyClaim, claim, inline], { fsGroup: 7 });
  const volumes = node.start();
  const hostPath = `${root}/pods/u/volumes/kubernetes.io~nfs/pv`;
  const made = await node.run(volumes, pod);
  expect(made).toMatchObject({
    mounts: [{ hostPath, readonly: true }, { hostPath, readonly: false }, { readonly: true }],
  });
  expect(JSON.stringify(made)).not.toContain("selinuxRelabel");
  await node.run(node.start(), pod);
  expect(node.attempts).toEqual([
    "files.example:/export u/volumes/kubernetes.io~nfs/pv -n -o retry=0,nfsvers=4.1,bg,fg",
    "[fd00::1]:/a u/volumes/kubernetes.io~nfs/own -n -o retry=0,fg,ro",
  ]);
  expect([node.events, volumes.usesFileServer("u")]).toEqual([[], true]);
});

test("the annotation for mount options takes precedence over the field", async () => {
  const node = new TestNode();
  const annotations = { "volume.beta.kubernetes.io/mount-options": "noexec,sec=krb5p" };
  await node.bind({ metadata: { name: "pv", annotations }, spec: { nfs: server, mountOptions: ["noatime"] } });
  await node.run(node.start(), podWith([claim]));
  expect(node.attempts).toEqual([expect.stringMatching(/ -o retry=0,noexec,sec=krb5p,fg$/)]);
});

test("a failed mount is reported and repeated ever more slowly, until it works or its pod goes", async () => {
  const node = new TestNode();
  const volumes = node.start();
  node.server = "no client";
  expect(await volumes.prepare(podWith([{ name: "data", nfs: server }]))).toMatchObject({ isPending: true });
  await node.clock.advance(1_000);
  node.server = "refuses";
  await node.clock.advance(600_000);
  expect(node.events[0]).toContain("install the package nfs-common");
  expect(node.events[1]).toMatch(
    /^FailedMount: MountVolume.SetUp failed for volume "data" : mount failed: exit status 32\n[^]*access denied$/,
  );
  expect(node.attempts).toHaveLength(10);
  await volumes.prepare(podWith([{ name: "data", nfs: server }], { uid: "gone" }));
  await node.clock.advance(1_000);
  await volumes.release("gone");
  node.server = "up";
  await node.clock.advance(120_000);
  expect([node.unblocked, await node.mounted()]).toEqual([["u"], ["u/volumes/kubernetes.io~nfs/data"]]);
});

test("while the server hangs, a kubelet starts, other pods run, and its pods can be deleted", async () => {
  const node = new TestNode();
  const running = podWith([{ name: "data", nfs: server }], { mount: { subPath: "part" } });
  expect(await node.run(node.start(), running)).toMatchObject({ ok: true });
  node.server = "hangs";
  const volumes = node.start();
  volumes.adopt(running);
  expect(await node.run(volumes, running)).toEqual({
    ok: false,
    message: 'the NFS server of volume "data" does not answer: files.example:/export',
  });
  await volumes.prepare(podWith([{ name: "data", nfs: server }], { uid: "late" }));
  const other = podWith([{ name: "own", emptyDir: {} }], { uid: "other" });
  expect([(await node.run(volumes, other)).ok, volumes.usesFileServer("other")]).toEqual([true, false]);
  await node.clock.advance(60_000);
  expect(node.events).toEqual([expect.stringContaining("files.example:/export did not answer in 60 s")]);
  await volumes.release("late");
  await Promise.all([volumes.release("u"), node.clock.advance(60_000)]);
  expect([await node.mounted(), await node.machine.files.list(`${root}/pods`)]).toEqual([[], ["other"]]);
});

test("no container starts on the empty mount point of an export that was unmounted externally", async () => {
  const node = new TestNode();
  const [volumes, pod] = [node.start(), podWith([{ name: "data", nfs: server }])];
  await node.run(volumes, pod);
  await new Mounts(node.machine).clear(root);
  expect(await volumes.prepare(pod)).toMatchObject({ isPending: true });
  await node.run(volumes, pod);
  expect(await node.mounted()).toHaveLength(1);
});

test("a pod never gets one export for another of the same name", async () => {
  const node = new TestNode();
  await node.bind({ metadata: { name: "pv" }, spec: { nfs: server } });
  const pod = podWith([claim, { name: "pv", nfs: { ...server, path: "/other" } }]);
  expect((await node.start().prepare(pod))?.message).toContain("are both called pv");
});

test("a subPath of a host path that is on a file server is opened outside the kubelet too", async () => {
  const node = new TestNode();
  await node.machine.files.makeDirectory("/var/shared", 0o755);
  await node.machine.programs.run("mount", ["-t", "nfs4", "a:/b", "/var/shared"]);
  const pod = podWith([{ name: "data", hostPath: { path: "/var/shared" } }], { mount: { subPath: "part" } });
  expect(await node.run(node.start(), pod)).toMatchObject({ ok: true });
});

test("a local volume on a file server that hangs is not looked at", async () => {
  const node = new TestNode();
  await node.machine.files.makeDirectory(directory, 0o755);
  await node.machine.programs.run("mount", ["-t", "nfs4", "a:/b", directory]);
  await node.bind(provisioned);
  node.server = "hangs";
  const [problem] = await Promise.all([node.start().prepare(podWith([claim])), node.clock.advance(16_000)]);
  expect(problem?.message).toContain(`the file server of ${directory} does not answer`);
});

test("a local volume with restricting mount options reaches its containers through a mount that has them", async () => {
  const node = new TestNode();
  await node.bind({ ...provisioned, spec: { ...provisioned.spec, mountOptions: ["noatime", "noexec,ro"] } });
  const target = "u/volumes/kubernetes.io~local-volume/pv";
  const mounts = [{ hostPath: `${root}/pods/${target}`, readonly: true }];
  const volumes = node.start();
  for (const _again of [1, 2]) expect(await node.run(volumes, podWith([claim]))).toMatchObject({ mounts });
  expect(node.attempts).toEqual([`-o remount,bind,ro,noexec ${target}`]);
});
