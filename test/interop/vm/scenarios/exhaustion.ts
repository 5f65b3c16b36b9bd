// The server runs out of disk, memory or process IDs, and runs as many pods as it may.
import assert from "node:assert/strict";
import { awaitApplication, containerIds, deployment, image } from "../application.ts";
import type { Cluster } from "../cluster.ts";
import { patiently } from "../guest.ts";
import type { Lab, Scenario } from "../scenario.ts";

/** By the guest's clock. Far below the 10 s in which a leader must renew its Lease. */
const answerSecondsMax = 3;
/** Longer than those 10 s. */
const bombSeconds = 12;
const podsMax = 110;

export const fullDisk: Scenario = {
  name: "full-disk",
  summary: "on a full disk reads go on and status says so; with space again, everything works",
  async run({ cluster, report }) {
    const { guest } = cluster;
    await cluster.apply({ apiVersion: "v1", kind: "ConfigMap", metadata: { name: "kept" }, data: { a: "b" } });
    const kept = (): Promise<string> => cluster.kubectl("get", "configmap/kept", "-o", "jsonpath={.data.a}");
    const restarts = await restartsOf(cluster);
    // It also takes the space that the kubelet frees in response.
    const fill = `n=0; while :; do n=$((n + 1)); for size in 8G 64M 1M 4K; do
      fallocate --length $size /var/tmp/filler/$n-$size 2>/dev/null; done; sleep 2; done`;
    await guest.write("/run/fill.sh", fill);
    await guest.run("mkdir -p /var/tmp/filler; systemd-run --unit=fill --property=RuntimeMaxSec=30min sh /run/fill.sh");
    try {
      const { message, remedy } = await cluster.awaitProblem("DiskSpace");
      report(`${message} ${remedy}`);
      await patiently("a write that is rejected", () => isWriteRejected(cluster));
      await guest.run("sleep 15");
      assert.equal(await kept(), "b");
      assert.equal((await restartsOf(cluster))["store"], restarts["store"], "the store must not exit");
    } finally {
      await guest.run("systemctl stop fill; rm -r /var/tmp/filler");
    }
    await patiently("a write that succeeds", async () => !(await isWriteRejected(cluster)));
    await awaitApplication(cluster);
    assert.equal(await kept(), "b");
    await cluster.awaitNoProblem();
  },
};

export const memoryBomb: Scenario = {
  name: "memory-bomb",
  summary: "the API answers while a pod without limits takes all memory",
  run: (lab) =>
    withstand(lab, {
      script: "for n in 1 2 3 4; do dd if=/dev/zero of=/dev/null bs=1500M & done; wait",
      counter: "memory.events",
      event: "oom_kill",
    }),
};

export const forkBomb: Scenario = {
  name: "fork-bomb",
  summary: "the API answers while a pod without limits forks without end",
  // A shell exits when it cannot fork, so the first process starts the bomb again.
  run: (lab) =>
    withstand(lab, {
      script: "while :; do sh -c 'f() { f & f & sleep 600; }; f' 2>/dev/null; sleep 1; done",
      counter: "pids.events",
      event: "max",
    }),
};

export const manyPods: Scenario = {
  name: "many-pods",
  summary: `${podsMax} pods run, and neither inotify nor open files run out`,
  async run({ cluster, report }) {
    const { guest } = cluster;
    // Keelson's own processes are mirror pods, which count against the node's limit.
    const running = ["get", "pods", "--all-namespaces", "--field-selector=status.phase=Running", "-o", "name"];
    const replicas = podsMax - (await cluster.kubectl(...running)).trim().split("\n").length;
    const startedAt = await guest.now();
    await cluster.apply(deployment("many", replicas, { containers: [{ name: "main", image }] }));
    let ready = 0;
    while (ready < replicas) {
      const before = ready;
      ready = await patiently(`more than ${before} ready pods`, async () => {
        const count = Number(await cluster.kubectl("get", "deployment/many", "-o", "jsonpath={.status.readyReplicas}"));
        return count > before && count;
      });
    }
    const instances = Number(
      await guest.run("{ find /proc/[0-9]*/fd -lname anon_inode:inotify 2>/dev/null || true; } | wc -l"),
    );
    const limit = Number(await guest.run("sysctl --values fs.inotify.max_user_instances"));
    report(`${instances} of ${limit} inotify instances`);
    assert.ok(instances < limit / 2);
    const log = await guest.run(`journalctl --unit=keelson --since=@${startedAt.getTime() / 1_000}`);
    assert.doesNotMatch(log, /too many open files|EMFILE|ENFILE/i);
    await awaitApplication(cluster);
    await cluster.kubectl("delete", "deployment/many", "--wait=false");
    await patiently("the pods to go", async () => (await cluster.podValues("many", ".metadata.name")).length === 0);
  },
};

type Bomb = {
  readonly script: string;
  /** The file of the pods' cgroups, and its line, that shows that the kernel had to stop the bomb. */
  readonly counter: string;
  readonly event: string;
};

async function withstand({ cluster, report }: Lab, { script, counter, event }: Bomb): Promise<void> {
  const { guest } = cluster;
  const [containers, restarts] = [await containerIds(cluster), await restartsOf(cluster)];
  const countEvents = async (): Promise<number> =>
    Number(await guest.run(`awk '$1 == "${event}" { print $2 }' /sys/fs/cgroup/kubepods*/${counter}`));
  const eventsBefore = await countEvents();
  await guest.write("/run/call-api.sh", callApi);
  await guest.run("rm -f /run/call-api.*.log; systemd-run --unit=call-api --collect --nice=-20 bash /run/call-api.sh");
  try {
    await cluster.apply(
      deployment("bomb", 1, {
        terminationGracePeriodSeconds: 1,
        containers: [{ name: "bomb", image, command: ["sh", "-c", script] }],
      }),
    );
    await patiently(`${event} in ${counter}`, async () => (await countEvents()) > eventsBefore);
    await guest.run(`sleep ${bombSeconds}`);
  } finally {
    await guest.run("systemctl stop call-api");
    await cluster.kubectl("delete", "deployment/bomb", "--wait=false");
  }
  const calls = (await guest.run("cat /run/call-api.calls.log"))
    .trim()
    .split("\n")
    .map((line) => line.split(" "));
  const slowest = Math.max(...calls.map(([, seconds]) => Number(seconds)));
  report(
    `${calls.length} writes, the slowest in ${slowest.toFixed(2)} s; ${(await countEvents()) - eventsBefore} times ${event}`,
  );
  assert.ok(calls.length >= bombSeconds / answerSecondsMax);
  assert.deepEqual(
    calls.filter(([status]) => status !== "200"),
    [],
  );
  assert.ok(slowest < answerSecondsMax);
  await patiently("the bomb to go", async () => (await cluster.podValues("bomb", ".metadata.name")).length === 0);
  await awaitApplication(cluster);
  assert.deepEqual(await containerIds(cluster), containers);
  assert.deepEqual(await restartsOf(cluster), restarts);
}

/** Writes through the API once a second, and logs the status and duration of each request. */
const callApi = `cd /run
for part in certificate key; do
  sed -n "s/.*client-$part-data: //p" /etc/kubernetes/admin.conf | base64 --decode
done >call-api.pem
for n in $(seq 1800); do
  curl --silent --output /dev/null --write-out '%{http_code} %{time_total}\\n' --max-time 30 --cacert /etc/kubernetes/pki/ca.crt \\
    --cert call-api.pem --request PATCH --header 'Content-Type: application/merge-patch+json' \\
    --data '{"metadata":{"annotations":{"call":"'$n'"}}}' https://127.0.0.1:6443/api/v1/namespaces/default
  sleep 1
done >call-api.calls.log
`;

async function restartsOf(cluster: Cluster): Promise<Readonly<Record<string, number>>> {
  const processes = await cluster.processes();
  assert.ok(processes.some(({ name }) => name === "store"));
  return Object.fromEntries(processes.map(({ name, restarts }) => [name, restarts]));
}

/** Large, so that it does not fit into space that the store has already allocated for long. */
async function isWriteRejected(cluster: Cluster): Promise<boolean> {
  const data = { value: String(Date.now()).repeat(15_000) };
  const write = cluster.apply({ apiVersion: "v1", kind: "ConfigMap", metadata: { name: "large" }, data });
  return write.then(
    () => false,
    (error: Error) => {
      assert.match(error.message, /space/i);
      return true;
    },
  );
}
