// Pods use `nfs` volumes of the kernel's NFS server, which runs on the same guest. A firewall rule makes it hang.
import assert from "node:assert/strict";
import { awaitApplication, image } from "../application.ts";
import type { Cluster } from "../cluster.ts";
import { type Guest, patiently } from "../guest.ts";
import type { Scenario } from "../scenario.ts";

const shared = "/srv/nfs/shared";
const squashed = "/srv/nfs/squashed";
/** The server treats the node's root as nobody, who may not enter this user's folder. */
const owner = 1000;

export const nfs: Scenario = {
  name: "nfs",
  summary: "pods share an NFS export, and a server that hangs blocks only its own pods",
  async run({ cluster, report }) {
    const { guest } = cluster;
    await startServer(guest);
    await cluster.apply(...workloads(guest.address));
    await awaitRunning(cluster, "writer", "reader");
    await checkMounts(cluster);
    report(await awaitEvent(cluster, "lost", /mount failed: exit status 32\n[^]*Output: mount\.nfs/));
    await remove(cluster, "lost");

    await guest.run(`nft 'add table inet hang; add chain inet hang input { type filter hook input priority 0; }
      add rule inet hang input tcp dport 2049 drop'`);
    try {
      await withstandHang(cluster, report);
    } finally {
      await guest.run("nft delete table inet hang");
    }

    await awaitRunning(cluster, "late");
    await patiently("the writer to run again", async () => (await inPod(cluster, "writer", "cat /part/note")) === "b");
    await remove(cluster, "writer", "late");
    await cluster.kubectl("delete", "pvc/shared", "pv/nfs-shared");
    assert.equal((await guest.attempt("grep ' nfs4\\? ' /proc/mounts")).out, "");
    assert.equal(await guest.run(`cat ${shared}/note ${shared}/new/part/note ${squashed}/private/note`), "a\nb\nc\n");
    await guest.run("systemctl stop nfs-server proc-fs-nfsd.mount rpc-statd rpcbind.socket rpcbind; rm -r /srv/nfs");
    await awaitApplication(cluster);
  },
};

async function startServer(guest: Guest): Promise<void> {
  const exports = [`${shared} ${guest.address}(rw,no_root_squash)`, `${squashed} ${guest.address}(rw,root_squash)`];
  await guest.write("/etc/exports", `${exports.join("\n")}\n`);
  await guest.run(`install -d -m 777 ${shared} ${squashed}; install -d -m 700 -o ${owner} ${squashed}/private
    systemctl restart nfs-server`);
}

function pod(name: string, volumes: readonly object[], volumeMounts: readonly object[]): object {
  const container = { name: "main", image, command: ["sleep", "86400"], volumeMounts };
  const securityContext = { runAsUser: owner, fsGroup: 2000 };
  const spec = { containers: [container], volumes, securityContext, terminationGracePeriodSeconds: 1 };
  return { apiVersion: "v1", kind: "Pod", metadata: { name }, spec };
}

function podWithExport(name: string, source: object): object {
  return pod(name, [{ name: "data", nfs: source }], [{ name: "data", mountPath: "/data" }]);
}

function workloads(server: string): readonly object[] {
  const storage = { accessModes: ["ReadWriteMany"], storageClassName: "" };
  const size = { storage: "1Gi" };
  const mountOptions = ["nfsvers=3", "nolock", "noatime", "bg"];
  return [
    {
      apiVersion: "v1",
      kind: "PersistentVolume",
      metadata: { name: "nfs-shared" },
      spec: { ...storage, capacity: size, nfs: { server, path: shared }, mountOptions },
    },
    {
      apiVersion: "v1",
      kind: "PersistentVolumeClaim",
      metadata: { name: "shared" },
      spec: { ...storage, resources: { requests: size }, volumeName: "nfs-shared" },
    },
    pod(
      "writer",
      [
        { name: "claim", persistentVolumeClaim: { claimName: "shared" } },
        { name: "squashed", nfs: { server, path: squashed } },
      ],
      [
        { name: "claim", mountPath: "/data" },
        { name: "claim", mountPath: "/part", subPath: "new/part" },
        { name: "squashed", mountPath: "/private", subPath: "private" },
      ],
    ),
    podWithExport("reader", { server, path: shared, readOnly: true }),
    podWithExport("lost", { server, path: "/srv/nfs/missing" }),
  ];
}

async function checkMounts(cluster: Cluster): Promise<void> {
  await inPod(cluster, "writer", "echo a >/data/note; echo b >/part/note; echo c >/private/note");
  assert.equal(await inPod(cluster, "reader", "cat /data/note /data/new/part/note"), "a\nb");
  await assert.rejects(inPod(cluster, "reader", "touch /data/other"), /Read-only file system/);
  const mounts = await cluster.guest.run("cat /proc/mounts");
  assert.match(mounts, /\/volumes\/kubernetes\.io~nfs\/nfs-shared nfs rw,noatime,vers=3,/);
  assert.match(mounts, /\/volumes\/kubernetes\.io~nfs\/data nfs4 ro,/);
  assert.equal(await cluster.guest.run(`stat --format=%g:%a ${shared}`), "0:777\n", "fsGroup does not apply to NFS");
}

async function withstandHang(cluster: Cluster, report: (line: string) => void): Promise<void> {
  const { guest } = cluster;
  const kubeletPid = async () => (await cluster.processes()).find(({ kind }) => kind === "node")?.pid;
  await cluster.apply(podWithExport("late", { server: guest.address, path: shared }));
  const writer = await cluster.kubectl(
    "get",
    "pod/writer",
    "-o",
    "jsonpath={.status.containerStatuses[0].containerID}",
  );
  const id = writer.replace("containerd://", "");
  await guest.run(`echo 1 >"$(find /sys/fs/cgroup/kubepods* -type d -name '*${id}*')/cgroup.kill"`);
  report(await awaitEvent(cluster, "writer", /the NFS server of volume "claim" does not answer/));

  const first = await kubeletPid();
  await guest.run(`kill ${first}`);
  const second = await patiently("another kubelet", async () => {
    const pid = await kubeletPid();
    return pid !== first && pid;
  });
  await cluster.apply(pod("other", [{ name: "own", emptyDir: {} }], [{ name: "own", mountPath: "/a", subPath: "a" }]));
  await awaitRunning(cluster, "other");
  await remove(cluster, "other", "reader");
  report(await awaitEvent(cluster, "late", /did not answer in|timed out/));

  assert.equal(await kubeletPid(), second);
  assert.doesNotMatch(
    await guest.run(`cat /proc/${second}/task/*/stack`),
    /nfs|rpc_/,
    "no thread waits for the server",
  );
  const ready = 'jsonpath={.status.conditions[?(@.type=="Ready")].status}';
  assert.equal(await cluster.kubectl("get", `node/${guest.name}`, "-o", ready), "True");
}

async function inPod(cluster: Cluster, name: string, script: string): Promise<string> {
  return (await cluster.kubectl("exec", name, "--", "sh", "-ec", script)).trim();
}

async function awaitRunning(cluster: Cluster, ...names: readonly string[]): Promise<void> {
  for (const name of names)
    await patiently(
      `the pod ${name} to run`,
      async () => (await cluster.kubectl("get", `pod/${name}`, "-o", "jsonpath={.status.phase}")) === "Running",
    );
}

/** Resolves with the first message about the pod that matches. */
function awaitEvent(cluster: Cluster, name: string, pattern: RegExp): Promise<string> {
  return patiently(`an Event of ${name} that matches ${pattern}`, async () => {
    const list = await cluster.kubectl("get", "events", `--field-selector=involvedObject.name=${name}`, "-o", "json");
    const { items } = JSON.parse(list) as { readonly items: readonly { readonly message: string }[] };
    return items.find(({ message }) => pattern.test(message))?.message;
  });
}

async function remove(cluster: Cluster, ...names: readonly string[]): Promise<void> {
  await cluster.kubectl("delete", "pods", ...names, "--wait=false");
  await patiently(
    `the pods ${names.join(", ")} to go`,
    async () => (await cluster.kubectl("get", "pods", ...names, "--ignore-not-found", "-o", "name")) === "",
  );
}
