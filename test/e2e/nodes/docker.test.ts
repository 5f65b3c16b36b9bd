// Proves that a standalone kubelet runs pods on Docker Engine through cri-dockerd.
import { readFileSync, writeFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import type { Node, Pod } from "@keelson/api";
import { afterAll, afterEach, beforeAll, describe, expect, test } from "vitest";
import { tokenManifest } from "../joining-node.ts";
import { cliMain, eventually, type LocalCluster, smallControlPlane, startLocalCluster } from "../local-cluster.ts";
import { DockerHost, whyNoDocker } from "./docker-host.ts";

const kubeletMain = fileURLToPath(new URL("../../../services/kubelet/src/main.ts", import.meta.url));
const problem = whyNoDocker();
const waitMs = 120_000;
let host: DockerHost;
let cluster: LocalCluster;

beforeAll(async () => {
  if (problem !== undefined) return;
  host = new DockerHost();
  await host.boot();
  await host.startDocker();
  // A cluster without nodes of its own has no log store.
  const flags = [...smallControlPlane, "--nodes=1", "--runtime=hollow"];
  cluster = await startLocalCluster(flags, host.path("cluster"), host.enter);
  await startKubelet();
}, 600_000);

afterAll(() => host?.remove(), waitMs);

async function startKubelet(): Promise<void> {
  expect((await cluster.kubectlApply(tokenManifest("docker", "0123456789abcdef"))).err).toBe("");
  const kubeconfig = host.path("bootstrap.kubeconfig");
  writeFileSync(kubeconfig, await kubectl("config", "view", "--raw", "--minify"));
  await kubectl("--kubeconfig", kubeconfig, "config", "set-credentials", "join", "--token=docker.0123456789abcdef");
  await kubectl("--kubeconfig", kubeconfig, "config", "set-context", "--current", "--user=join");
  host.start("kubelet", [
    process.execPath,
    kubeletMain,
    `--container-runtime-endpoint=${host.criEndpoint}`,
    `--bootstrap-kubeconfig=${kubeconfig}`,
    `--kubeconfig=${host.path("kubelet.kubeconfig")}`,
    `--cert-dir=${host.path("pki")}`,
    "--rotate-server-certificates",
    "--hostname-override=docker",
    "--node-ip=127.0.0.99",
    `--root-dir=${host.path("kubelet")}`,
    `--pod-logs-dir=${host.path("var/log/pods")}`,
    `--cgroup-root=${host.cgroupRoot}`,
    "--resolv-conf=/dev/null",
    "--eviction-hard=memory.available<10Mi",
    "--ship-container-logs",
  ]);
  const serving = 'jsonpath={.items[?(@.spec.signerName=="kubernetes.io/kubelet-serving")].metadata.name}';
  const request = await eventually("a CSR", async () => (await kubectl("get", "csr", "-o", serving)) || false, waitMs);
  await kubectl("certificate", "approve", request);
}

async function kubectl(...args: string[]): Promise<string> {
  const { code, out, err } = await cluster.kubectl(...args);
  if (code !== 0) throw new Error(`kubectl ${args.join(" ")}: ${err}`);
  return out;
}

async function runPod(name: string, container: object): Promise<void> {
  const containers = [{ name, image: "keelson.local/web:1", ...container }];
  const spec = { containers, nodeName: "docker", terminationGracePeriodSeconds: 1 };
  const pod = { apiVersion: "v1", kind: "Pod", metadata: { name, labels: { app: name } }, spec };
  expect((await cluster.kubectlApply(JSON.stringify(pod))).err).toBe("");
}

const getPod = async (name: string): Promise<Pod> => JSON.parse(await kubectl("get", "pod", name, "-o", "json")) as Pod;
const untilReady = (object: string): Promise<string> =>
  kubectl("wait", "--for=condition=Ready", object, `--timeout=${waitMs}ms`);
const until = <T>(probe: () => Promise<T>) => expect.poll(probe, { timeout: waitMs, interval: 500 });
const shippedLog = async (pod: string): Promise<string> =>
  (await cluster.run(process.execPath, [cliMain, "logs", pod, "--data-dir", cluster.dataDir])).out;

afterEach(({ task }) => {
  if (task.result?.state !== "fail") return;
  for (const log of ["cri-dockerd.log", "kubelet.log"])
    process.stderr.write(readFileSync(host.path(log), "utf8").slice(-3_000));
});

describe.skipIf(problem !== undefined)(`a node with Docker (${problem ?? "through cri-dockerd"})`, () => {
  test("is Ready", { timeout: 3 * waitMs }, async () => {
    await untilReady("node/docker");
    const node = JSON.parse(await kubectl("get", "node", "docker", "-o", "json")) as Node;
    expect(node.status?.nodeInfo?.containerRuntimeVersion).toMatch(/^docker:\/\/\d/);
  });

  test("runs a pod that responds", { timeout: 3 * waitMs }, async () => {
    await runPod("web", { readinessProbe: { exec: { command: ["true"] }, periodSeconds: 2 } });
    await untilReady("pod/web");
    const { status } = await getPod("web");
    expect(status?.podIP).toMatch(/^10\.244\.99\./);
    const url = `http://${status?.podIP}/`;
    await until(async () => (await cluster.run("curl", ["-s", "--noproxy", "*", "-m", "5", url])).out).toContain("web");
  });

  test("serves exec", { timeout: 3 * waitMs }, async () => {
    await until(() => kubectl("exec", "web", "--", "hostname")).toBe("web\n");
    expect((await cluster.kubectl("exec", "web", "--", "sh", "-c", "exit 7")).code).toBe(7);
  });

  test("serves logs and ships them, also after Docker has rotated them", { timeout: 3 * waitMs }, async () => {
    // Docker splits the second line into records of 16 KiB.
    const script = `echo '"one" <é>'; printf '%020000d\\n' 2; echo three; exec sleep 3600`;
    await runPod("talker", { command: ["sh", "-c", script] });
    const last = `${"2".padStart(20_000, "0")}\nthree\n`;
    await until(() => kubectl("logs", "talker")).toBe(`"one" <é>\n${last}`);
    expect(await kubectl("logs", "talker", "--tail=2")).toBe(last);
    expect(await kubectl("logs", "talker", "--tail=1", "--timestamps")).toMatch(/^\d{4}-\S+Z three\n$/);
    await until(() => shippedLog("talker")).toContain('"one" <é>');
    await kubectl("exec", "talker", "--", "sh", "-c", "(printf '%0100000d\\n' 4; echo rotated) >/proc/1/fd/1");
    await until(() => kubectl("logs", "talker")).toMatch(/^0+4\nrotated\n$/);
    await until(() => shippedLog("talker")).toContain("rotated");
  });

  test("restarts a container that crashed", { timeout: 3 * waitMs }, async () => {
    const script = "echo running; until [ -e /dev/shm/crash ]; do sleep 1; done; rm /dev/shm/crash; echo oops; exit 3";
    await runPod("crasher", { command: ["sh", "-c", script], terminationMessagePolicy: "FallbackToLogsOnError" });
    await untilReady("pod/crasher");
    await kubectl("exec", "crasher", "--", "touch", "/dev/shm/crash");
    await until(async () => (await getPod("crasher")).status?.containerStatuses?.[0]).toMatchObject({
      ready: true,
      restartCount: 1,
      lastState: { terminated: { exitCode: 3, message: "running\noops\n" } },
    });
    expect(await kubectl("logs", "crasher", "--previous")).toBe("running\noops\n");
  });

  test("removes the containers of deleted pods", { timeout: 3 * waitMs }, async () => {
    expect(await host.docker("ps", "--format={{.Names}}")).toContain("k8s_web_web_default");
    await kubectl("delete", "pods", "--all", `--timeout=${waitMs}ms`);
    await until(() => host.docker("ps", "--all", "--format={{.Names}}")).toBe("");
  });
});
