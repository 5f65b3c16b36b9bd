// What Kubernetes 1.35 to 1.37 added to the kubelet, on one node with real containers and through kubectl.
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { rmSync, writeFileSync } from "node:fs";
import { availableParallelism } from "node:os";
import { join } from "node:path";
import { createGrpcJsClient } from "@keelson/adapters/grpc-js";
import { type Container, decodeProtobuf, type Pod, type PodSpec } from "@keelson/api";
import { podsapi } from "@keelson/wire/external";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { hasRegistry, type Login } from "../../fixtures/registry/server.ts";
import {
  cliMain,
  eventually,
  type LocalCluster,
  smallControlPlane,
  startLocalCluster,
  temporaryDirectory,
} from "../local-cluster.ts";
import { createOfflineMachine, type OfflineMachine, whyNoMachine } from "../offline-machine.ts";

const kubeletFlags = [
  "enable-system-log-query=true",
  "image-pull-credentials-verification-policy=NeverVerifyAllowlistedImages",
  "preloaded-images-verification-allowlist=keelson.local/web",
  "cpu-manager-policy=static",
  "reserved-cpus=0",
];
const idle = "sleep 3600";
const shell = (name: string, script: string, more: Partial<Container> = {}): Container => ({
  name,
  image: "keelson.local/web:1",
  command: ["sh", "-c", script],
  ...more,
});
const sized = (cpu: string, memory: string) => ({ limits: { cpu, memory }, requests: { cpu, memory } });
const isReady = ({ status }: Pod): boolean =>
  status?.conditions?.some(({ type, status: value }) => type === "Ready" && value === "True") === true;
const waitsFor = (reason: RegExp) => (pod: Pod) =>
  reason.test(pod.status?.containerStatuses?.[0]?.state?.waiting?.reason ?? "");

describe.skipIf(whyNoMachine() !== undefined || !hasRegistry || availableParallelism() < 2)(
  "recent releases on a real node",
  () => {
    const folder = temporaryDirectory("releases");
    const dataDir = join(folder, "cluster");
    const proxy = "/api/v1/nodes/node-1/proxy";
    let machine: OfflineMachine;
    let cluster: LocalCluster;
    let registry: ChildProcess;
    let login: Login;

    beforeAll(async () => {
      machine = createOfflineMachine(`keelson-releases-${process.pid}`);
      const [program, ...words] = [
        ...machine.enter,
        process.execPath,
        join(import.meta.dirname, "../../fixtures/registry/main.ts"),
      ];
      const started = spawn(program, [...words, "5000", "team/pause:1"], { stdio: ["ignore", "pipe", "inherit"] });
      registry = started;
      login = JSON.parse(String(await once(started.stdout, "data"))) as Login;
      const extra = `--extra-args=${kubeletFlags.map((flag) => `kubelet.${flag}`).join(",")}`;
      cluster = await startLocalCluster(
        [...smallControlPlane, "--nodes=1", "--runtime=containerd", extra],
        dataDir,
        machine.enter,
      );
    }, 600_000);

    afterAll(async () => {
      registry?.kill();
      await cluster?.down();
      machine?.remove();
      rmSync(folder, { recursive: true, force: true });
    });

    test("a pod has its node's zone, and the new Events; a binary Secret is no variable", async () => {
      await kubectl("label", "node", "node-1", "topology.kubernetes.io/zone=east", "--overwrite");
      await apply({
        kind: "Secret",
        metadata: { name: "binary" },
        data: { B: Buffer.of(0x61, 0xe2, 0x82, 0xff).toString("base64") },
      });
      const env = [
        { name: "ZONE", valueFrom: { fieldRef: { fieldPath: "metadata.labels['topology.kubernetes.io/zone']" } } },
      ];
      await run("plain", { containers: [shell("main", idle, { env })] });
      expect(await exec("plain", 'echo "$ZONE"')).toBe("east");
      await create("binary", { containers: [shell("main", idle, { envFrom: [{ secretRef: { name: "binary" } }] })] });
      await expect
        .poll(() => kubectl("get", "pod/binary", "-o=jsonpath={..waiting.message}"), { timeout: 60_000 })
        .toContain('key "B" of secret "binary" is not valid UTF-8');
      await expect.poll(() => kubectl("events", "--for=pod/plain"), { timeout: 60_000 }).toMatch(/Container started/);
    });

    test("pod-level resources are resized in place", async () => {
      onTestFinished(async () => void (await kubectl("delete", "pod", "whole")));
      await run("whole", { resources: sized("100m", "64Mi") });
      const limits =
        "cd /sys/fs/cgroup; cat memory.max cpu.max || cat memory/memory.limit_in_bytes cpu/cpu.cfs_quota_us";
      for (const [cpu, mebibytes, quota] of [
        ["200m", 128, 20_000],
        ["50m", 32, 5_000],
      ] as const) {
        const resources = sized(cpu, `${mebibytes}Mi`);
        await kubectl(
          "patch",
          "pod",
          "whole",
          "--subresource=resize",
          `--patch=${JSON.stringify({ spec: { resources } })}`,
        );
        const { status } = await until("whole", (pod) => pod.status?.resources?.limits?.["cpu"] === cpu);
        expect(status).toMatchObject({
          resources,
          allocatedResources: resources.requests,
          containerStatuses: [{ restartCount: 0 }],
        });
        expect(await exec("whole", limits)).toMatch(new RegExp(`^${mebibytes * 2 ** 20}\\n${quota}\\b`));
      }
    });

    test("a rule restarts all containers, which also replaces a subPath whose directory was removed", async () => {
      const volumeMounts = [{ name: "v", mountPath: "/v" }];
      const restartPolicyRules = [{ action: "RestartAllContainers", exitCodes: { operator: "In", values: [42] } }];
      const { status: before } = await run("all", {
        restartPolicy: "Never",
        volumes: [{ name: "v", emptyDir: {} }],
        initContainers: [
          shell("init", "rm -rf /v/go /v/part; mkdir /v/part; echo >> /v/runs; wc -l < /v/runs > /v/part/runs", {
            volumeMounts,
          }),
        ],
        containers: [
          shell("main", idle, { volumeMounts: [...volumeMounts, { name: "v", mountPath: "/part", subPath: "part" }] }),
          shell("watcher", "until [ -e /v/go ]; do sleep 0.2; done; exit 42", {
            volumeMounts,
            restartPolicy: "Never",
            restartPolicyRules,
          }),
        ],
      });
      await cluster.kubectl("exec", "all", "-c", "main", "--", "touch", "/v/go");
      const { status } = await until(
        "all",
        (pod) => isReady(pod) && pod.status?.containerStatuses?.[0]?.restartCount === 1,
      );
      expect([status?.podIP, await exec("all", "cat /part/runs")]).toEqual([before?.podIP, "2"]);
    });

    test("a private image needs credentials although the node has it, and so does a loaded one that is not allowlisted", async () => {
      writeFileSync(
        join(folder, "registries.yaml"),
        "mirrors: { private.test: { endpoint: [http://127.0.0.1:5000] } }",
      );
      await cluster.run(process.execPath, [
        cliMain,
        "image",
        "registries",
        join(folder, "registries.yaml"),
        `--data-dir=${dataDir}`,
      ]);
      const credentials = [`--docker-username=${login.user}`, `--docker-password=${login.password}`];
      await kubectl("create", "secret", "docker-registry", "login", "--docker-server=private.test", ...credentials);
      await create("loaded", {
        containers: [{ name: "main", image: "keelson.local/pause:1", imagePullPolicy: "Never" }],
      });
      await until("loaded", waitsFor(/ErrImageNeverPull/));
      const containers = [{ name: "main", image: "private.test/team/pause:1" }];
      await run("owner", { containers, imagePullSecrets: [{ name: "absent" }, { name: "login" }] });
      await create("stranger", { containers, imagePullSecrets: [{ name: "absent" }] });
      await until("stranger", waitsFor(/ErrImagePull|ImagePullBackOff/));
      const warned = () =>
        kubectl(
          "get",
          "events",
          "--field-selector=reason=FailedToRetrieveImagePullSecret",
          "-o",
          "jsonpath={.items[*].involvedObject.name}",
        );
      await expect.poll(warned, { timeout: 60_000 }).toBe("stranger");
    });

    test("a Guaranteed container gets a CPU that other containers leave", async () => {
      await run("exclusive", { containers: [shell("main", idle, { resources: sized("1", "32Mi") })] });
      const cpusOf = (pod: string) =>
        exec(pod, "sed -n 's/^Cpus_allowed:.//p' /proc/1/status").then((mask) =>
          BigInt(`0x${mask.replaceAll(",", "")}`),
        );
      const [own, shared] = [await cpusOf("exclusive"), await cpusOf("plain")];
      expect([own.toString(2), own & shared, shared & 1n]).toEqual([expect.stringMatching(/^10+$/), 0n, 1n]);
    });

    test("the node's logs, settings, checkpoints and Pods API answer", async () => {
      expect(await kubectl("get", "--raw", `${proxy}/logs/`)).toContain("<pre>");
      expect(await kubectl("get", "--raw", `${proxy}/logs/?query=kubelet`)).toContain("node registered");
      expect(JSON.parse(await kubectl("get", "--raw", `${proxy}/configz`))).toMatchObject({
        kubeletconfig: { cpuManagerPolicy: "static" },
      });
      expect(await kubectl("get", "--raw", `${proxy}/metrics`)).toMatch(
        /^kubelet_terminated_containers_total\{.*exit_code="42".*\} 1$/m,
      );
      // The tested runtimes cannot write a checkpoint.
      const checkpoint = await cluster.kubectl(
        "create",
        "--raw",
        `${proxy}/checkpoint/default/plain/main`,
        "-f",
        "/dev/null",
      );
      expect(checkpoint.err).toContain("checkpointing of default/plain/main failed");
      const { pid } = (await cluster.status()).processes.find(({ kind }) => kind === "node") ?? {};
      const channel = createGrpcJsClient().connect(
        `unix:/proc/${pid}/root/var/lib/kubelet/pods-api/pods-api.sock`,
        undefined,
      );
      const { pods } = await channel.unary(podsapi.Pods.ListPods, {}).finally(() => channel.close());
      const plain = {
        metadata: expect.objectContaining({ name: "plain" }) as object,
        status: expect.objectContaining({ phase: "Running" }) as object,
      };
      expect(pods.map((bytes) => decodeProtobuf("core.v1.Pod", bytes))).toContainEqual({
        ok: true,
        value: expect.objectContaining(plain) as object,
      });
    });

    async function kubectl(...args: string[]): Promise<string> {
      const { code, out, err } = await cluster.kubectl(...args);
      expect(code, err).toBe(0);
      return out.trim();
    }

    async function apply(object: object): Promise<void> {
      const { code, err } = await cluster.kubectlApply(JSON.stringify({ apiVersion: "v1", ...object }));
      expect(code, err).toBe(0);
    }

    function create(name: string, spec: Partial<PodSpec>): Promise<void> {
      return apply({
        kind: "Pod",
        metadata: { name },
        spec: { terminationGracePeriodSeconds: 1, containers: [shell("main", idle)], ...spec },
      });
    }

    async function run(name: string, spec: Partial<PodSpec>): Promise<Pod> {
      await create(name, spec);
      return await until(name, isReady);
    }

    function exec(pod: string, script: string): Promise<string> {
      return kubectl("exec", pod, "-c", "main", "--", "sh", "-c", script);
    }

    function until(name: string, holds: (pod: Pod) => boolean): Promise<Pod> {
      const look = async (): Promise<Pod> => {
        const pod = JSON.parse(await kubectl("get", "pod", name, "-o", "json")) as Pod;
        if (!holds(pod)) throw new Error(JSON.stringify(pod.status));
        return pod;
      };
      return eventually(`pod ${name}`, look, 60_000);
    }
  },
);
