// Runs a node on containerd 2, with the features that containerd 1.6 lacks.
import { delimiter } from "node:path";
import { afterAll, beforeAll, describe, expect, test, vi } from "vitest";
import { NodesCluster } from "../../../chaos/cluster/nodes-cluster.ts";
import { ensureContainerd2 } from "../../harness/containerd-2.ts";
import { onPath } from "../local-cluster.ts";
import { whyNoMachine } from "../offline-machine.ts";

const patience = { timeout: 60_000, interval: 1_000 };

describe.skipIf(whyNoMachine() !== undefined || !onPath("apt-get"))("containerd 2", () => {
  let cluster: NodesCluster;
  const inPod = (script: string) => cluster.kubectl("exec", "modern", "--", "sh", "-c", script);

  beforeAll(async () => {
    vi.stubEnv("PATH", `${ensureContainerd2()}${delimiter}${process.env["PATH"]}`);
    cluster = await NodesCluster.start(() => undefined, ["--nodes=1"]);
    const { image } = cluster;
    const volumeMounts = [
      { name: "image", mountPath: "/image" },
      { name: "sealed", mountPath: "/sealed", readOnly: true, recursiveReadOnly: "Enabled" },
    ];
    const spec = {
      nodeName: "node-1",
      terminationGracePeriodSeconds: 1,
      securityContext: {
        runAsUser: 1000,
        runAsGroup: 2000,
        supplementalGroups: [3000],
        supplementalGroupsPolicy: "Strict",
      },
      containers: [{ name: "main", image, command: ["sh", "-c", "echo started; exec sleep 1d"], volumeMounts }],
      volumes: [
        { name: "image", image: { reference: image } },
        { name: "sealed", emptyDir: {} },
      ],
    };
    await cluster.apply({ apiVersion: "v1", kind: "Pod", metadata: { name: "modern" }, spec });
    await cluster.create("web", "node-1");
  }, 600_000);
  afterAll(async () => {
    await cluster.stop();
    vi.unstubAllEnvs();
  });

  test("the Node reports the runtime's features", async () => {
    expect(JSON.parse(await cluster.kubectl("get", "node/node-1", "--output=jsonpath={.status}"))).toMatchObject({
      nodeInfo: { containerRuntimeVersion: expect.stringMatching(/^containerd:\/\/v?2\./) },
      features: { supplementalGroupsPolicy: true },
    });
  });

  test("a pod runs with an image volume, strict groups and a recursively read-only mount", async () => {
    const status = async () => (await cluster.pod("modern"))?.status?.containerStatuses?.[0];
    await expect.poll(async () => JSON.stringify((await status())?.state), patience).toContain("running");
    expect((await status())?.user).toEqual({ linux: { uid: 1000, gid: 2000, supplementalGroups: [2000, 3000] } });
    expect(await inPod("/image/bin/busybox id -G")).toBe("2000 3000");
    await expect(inPod("touch /sealed/file")).rejects.toThrow("Read-only file system");
    expect(await cluster.kubectl("logs", "modern")).toBe("started");
    await expect.poll(async () => inPod(`timeout 5 wget -qO- ${await cluster.addressOf("web")}`), patience).toBe("web");
  });

  test("deleted pods leave no container", async () => {
    await cluster.kubectl("delete", "pods", "--all");
    await expect
      .poll(() => cluster.onNode("node-1", "ctr", "-n", "k8s.io", "containers", "ls", "-q"), patience)
      .toBe("");
  });
});
