// The data of a deleted local volume comes back with `keelson undo`, on a node with real containers. No other claim gets
// it, and it goes when the disk is short or the history has moved on.
import { rmSync } from "node:fs";
import { isMirrorPod, mirrorAnnotation, type Pod } from "@keelson/api";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import {
  cliMain,
  eventually,
  type LocalCluster,
  type Ran,
  smallControlPlane,
  startLocalCluster,
  temporaryDirectory,
} from "../local-cluster.ts";
import { createOfflineMachine, type OfflineMachine, whyNoMachine } from "../offline-machine.ts";

const problem = whyNoMachine();
const dataDir = temporaryDirectory("restored-volume");
const waitMs = 240_000;
let machine: OfflineMachine;
let cluster: LocalCluster;
let directory: string;

async function succeeds(running: Promise<Ran>): Promise<string> {
  const { code, out, err } = await running;
  if (code !== 0) throw new Error(out + err);
  return out.trim();
}

const kubectl = (...args: string[]): Promise<string> => succeeds(cluster.kubectl("-n", "shop", ...args));
const keelson = (...args: string[]): Promise<string> =>
  succeeds(cluster.run(process.execPath, [cliMain, ...args, "--data-dir", dataDir]));
const kubelet = async () => (await cluster.status()).processes.find(({ kind }) => kind === "node");
const onNode = async (script: string): Promise<string> =>
  succeeds(cluster.run("nsenter", ["--mount", `--target=${(await kubelet())?.pid}`, "sh", "-c", script]));
const nodeField = (path: string): Promise<string> => kubectl("get", "nodes", "-o", `jsonpath={.items[0]${path}}`);
const keptNames = (): Promise<string> => nodeField(".metadata.annotations.keelson\\.dev/deleted-volumes");
const volumeName = (): Promise<string> => kubectl("get", "pvc/data", "-o", "jsonpath={.spec.volumeName}");

/** Retries until a pod runs. */
async function inPod(script: string): Promise<string> {
  const attempt = async () => {
    const ran = await cluster.kubectl("-n", "shop", "exec", "deploy/db", "--", "sh", "-c", script);
    return ran.code === 0 && ran;
  };
  return (await eventually("the pod to run", attempt, waitMs)).out.trim();
}

function install(claim: { readonly annotations?: object; readonly volumeName?: string } = {}): Promise<string> {
  const { annotations, ...rest } = claim;
  const labels = { app: "db" };
  const container = {
    name: "db",
    image: cluster.report.sample?.image,
    command: ["sleep", "3600"],
    volumeMounts: [{ name: "data", mountPath: "/data" }],
  };
  const volumes = [{ name: "data", persistentVolumeClaim: { claimName: "data" } }];
  const template = {
    metadata: { labels },
    spec: { containers: [container], volumes, terminationGracePeriodSeconds: 1 },
  };
  const items = [
    { apiVersion: "v1", kind: "Namespace", metadata: { name: "shop" } },
    {
      apiVersion: "v1",
      kind: "PersistentVolumeClaim",
      metadata: { namespace: "shop", name: "data", annotations },
      spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Mi" } }, ...rest },
    },
    {
      apiVersion: "apps/v1",
      kind: "Deployment",
      metadata: { namespace: "shop", name: "db" },
      spec: { selector: { matchLabels: labels }, template },
    },
  ];
  return succeeds(cluster.kubectlApply(JSON.stringify({ apiVersion: "v1", kind: "List", items })));
}

/** Deletes the objects with one command, waits until the claim's volume is gone, and returns the command's revision. */
async function remove(first: string, ...others: string[]): Promise<string> {
  const volume = await volumeName();
  await kubectl("delete", first, ...others, "--timeout=200s");
  await kubectl("wait", "--for=delete", `pv/${volume}`, "--timeout=200s");
  const { changes } = JSON.parse(await keelson("log", first, "-n", "shop", "--by=kubernetes-admin", "-o", "json"));
  return String(changes[0].revision);
}

describe.skipIf(problem !== undefined)(
  `a deleted local volume (${problem ?? "real containers"})`,
  { timeout: 600_000 },
  () => {
    beforeAll(async () => {
      machine = createOfflineMachine(`keelson-restored-${process.pid}`);
      const flags = [
        ...smallControlPlane,
        "--nodes=1",
        "--runtime=containerd",
        "--disable=dns,ingress",
        "--history=1m",
      ];
      cluster = await startLocalCluster(flags, dataDir, machine.enter);
      await keelson("tag", "start");
      directory = await nodeField(".metadata.annotations.keelson\\.dev/local-volumes");
      await onNode(`mkdir -p ${directory} && mount -t tmpfs -o size=20m volumes ${directory}`);
      await install();
      await inPod("echo precious > /data/file");
    }, 600_000);

    afterAll(async () => {
      await cluster?.down();
      machine?.remove();
      rmSync(dataDir, { recursive: true, force: true });
    }, 120_000);

    test("is at first where Velero looks for it, and every running pod has the directory that Velero expects", async () => {
      // The components' mirror pods get their status some seconds after the kubelet's start.
      const allRunning = async (): Promise<readonly Pod[] | false> => {
        const pods: readonly Pod[] = JSON.parse(await kubectl("get", "pods", "-A", "-o", "json")).items;
        return pods.some(isMirrorPod) && pods.every(({ status }) => status?.phase === "Running") && pods;
      };
      const pods = await eventually("all pods to run", allRunning, 30_000);
      const uids = pods.map(({ metadata }) => metadata.annotations?.[mirrorAnnotation] ?? metadata.uid);
      expect(uids.length).toBeGreaterThan(1);
      expect((await onNode("ls /var/lib/kubelet/pods")).split("\n")).toEqual(expect.arrayContaining(uids));
      expect(await onNode(`cat /var/lib/kubelet/pods/*/volumes/*/${await volumeName()}/file`)).toBe("precious");
      // Velero's pods mount it with HostToContainer, which the runtime rejects for a private mount.
      const mount = `/var/lib/kubelet/pods/*/volumes/*/${await volumeName()}`;
      expect(await onNode(`findmnt --noheadings --output PROPAGATION ${mount}`)).toBe("shared");
    });

    test("comes back with its claim", async () => {
      const volume = await volumeName();
      const revision = await remove("pvc/data", "deploy/db");
      expect(await keptNames()).toBe(volume);
      await keelson("undo", revision, "--yes");
      expect(await inPod("cat /data/file")).toBe("precious");
      expect(await keptNames()).toBe("");
    });

    test("is hidden from new claims of its name, and comes back with its namespace after the kubelet was killed", async () => {
      const volume = await volumeName();
      const revision = await remove("namespace/shop");
      await cluster.killHard((await kubelet())?.name ?? "");
      await install({ annotations: { "pv.kubernetes.io/bind-completed": "yes" }, volumeName: volume });
      await kubectl("wait", "pvc/data", "--for=jsonpath={.status.phase}=Lost", "--timeout=200s");
      await kubectl("delete", "pvc/data", "deploy/db");
      await install();
      expect(await inPod("ls -A /data")).toBe("");
      await remove("namespace/shop");
      await keelson("undo", revision, "--yes");
      expect(await inPod("cat /data/file")).toBe("precious");
    });

    test("is given up when the disk is short, and undo then says so", async () => {
      await inPod("dd if=/dev/zero of=/data/big bs=1M count=10");
      const revision = await remove("pvc/data", "deploy/db");
      await onNode(`dd if=/dev/zero of=${directory}/other bs=1M count=8`);
      await eventually("the data to go", async () => (await keptNames()) === "", waitMs);
      expect(await onNode(`rm ${directory}/other; find ${directory} -type f`)).toBe("");
      expect(await keelson("undo", revision, "--yes")).toMatch(/empty volume/);
      expect(await inPod("ls -A /data")).toBe("");
    });

    test("is given up when its deletion leaves the history", async () => {
      await inPod("echo precious > /data/file");
      await remove("pvc/data", "deploy/db");
      expect(await onNode(`cat ${directory}/.deleted/*/file`)).toBe("precious");
      await keelson("tag", "--delete", "start");
      await eventually("the data to go", async () => (await onNode(`find ${directory} -type f`)) === "", waitMs);
    });
  },
);
