// Tests that an image that was pulled with credentials is not used by a pod that lacks them.
import { createMetrics } from "@keelson/adapters/telemetry";
import type { EventNote, Pod, Secret } from "@keelson/api";
import { createMemoryMachine, createVirtualClock, silentTelemetry } from "@keelson/sim";
import { newMemory, pullStarted, type RegistryCredential } from "@keelson/pods";
import { expect, test } from "vitest";
import { parseKubeletConfig } from "../config.ts";
import { KubeletMetrics } from "../metrics/kubelet-metrics.ts";
import type { ExecutorHost, ExecutorWorld } from "./executor-world.ts";
import { PullRecords } from "./pull-records.ts";
import { Semaphore } from "./semaphore.ts";
import { pullImage } from "./steps/pull-image.ts";

const image = "registry.example/private:1";

function createNode(...flags: readonly string[]) {
  const parsed = parseKubeletConfig(["--kubeconfig=/k", ...flags], {});
  const verification = parsed.ok ? parsed.config.imageVerification : undefined;
  if (typeof verification !== "object") throw new Error(JSON.stringify(parsed));
  const metrics = createMetrics();
  const events: string[] = [];
  const { files } = createMemoryMachine();
  const node = { hasImage: false, isPublic: false, hangsAfterPull: false, pulls: 0 };
  const sandboxes: unknown[] = [];
  const provided: object[] = [];
  const runtime = {
    imageRef: async () => (node.hasImage ? "sha256:1" : undefined),
    pull: async (_image: string, sandbox: unknown, credential: RegistryCredential | undefined) => {
      sandboxes.push(sandbox);
      node.pulls++;
      if (!node.isPublic && credential?.password !== "right") throw new Error("401 Unauthorized");
      node.hasImage = true;
      if (node.hangsAfterPull) await new Promise(() => undefined);
      return { imageRef: "sha256:1", sizeBytes: 1 };
    },
  };
  /** Each Secret's name is its password and its UID. */
  const secretOf = (name: string): Secret => ({
    metadata: { name, uid: name },
    type: "kubernetes.io/dockerconfigjson",
    data: {
      ".dockerconfigjson": btoa(JSON.stringify({ auths: { "registry.example": { username: "u", password: name } } })),
    },
  });
  let pods = 0;
  /** Each call is a new kubelet, and a pod with a new service account. Returns the state of the image for a pod with these pull Secrets. */
  const start = async (policy: string, ...secrets: readonly string[]): Promise<string | undefined> => {
    const container = { name: "c", image };
    const pod: Pod = {
      metadata: { namespace: "d" },
      spec: {
        serviceAccountName: `account-${++pods}`,
        containers: [container],
        imagePullSecrets: secrets.map((name) => ({ name })),
      },
    };
    let memory = pullStarted(newMemory(0), container);
    const world = {
      runtime,
      pullRecords: new PullRecords({
        ...verification,
        files,
        metrics,
        root: "/kubelet",
        presentImages: async () => [{ id: "sha256:1" }],
      }),
      metrics: new KubeletMetrics(metrics, { monoMs: () => 0 }),
      objects: {
        read: async (_uid: string, _resource: string, key: string) =>
          key === "d/absent" ? undefined : secretOf(key.slice(2)),
      },
      clock: createVirtualClock(() => Promise.resolve()),
      telemetry: silentTelemetry,
      events: { record: ({ reason }: EventNote) => events.push(reason) },
      pulls: new Semaphore(1),
      credentialProviders: { lookUp: async () => ({ logins: provided, failed: [] }) },
      sandboxes: { logRoot: "", dns: { servers: [], domain: "cluster.local" } },
      scope: { stopped: false },
      imageNameProblem: () => undefined,
    };
    const host = {
      pod,
      runtimePod: () => ({ sandboxes: [] }),
      memory: () => memory,
      setMemory: (next: typeof memory) => (memory = next),
      wake: () => undefined,
    };
    await pullImage(world as unknown as ExecutorWorld, host as unknown as ExecutorHost, container, policy);
    const state = memory.images.get("c");
    return state?.kind === "failed" ? state.reason : state?.kind;
  };
  return { node, start, events, metrics, sandboxes, provided };
}

test("a private image is used only by pods that could pull it", async () => {
  const { node, start } = createNode();
  expect(await start("IfNotPresent", "wrong", "right")).toBe("ready");
  expect(await start("IfNotPresent")).toBe("ErrImagePull");
  expect(await start("IfNotPresent", "wrong")).toBe("ErrImagePull");
  expect(await start("Never")).toBe("ErrImageNeverPull");
  node.pulls = 0;
  expect([await start("IfNotPresent", "right"), await start("Never", "right"), node.pulls]).toEqual([
    "ready",
    "ready",
    0,
  ]);
});

test("a pull names the pod's sandbox, by whose namespace CRI-O chooses a signature policy", async () => {
  const { start, sandboxes } = createNode();
  await start("Always", "right");
  expect(sandboxes).toMatchObject([{ metadata: { namespace: "d" } }]);
});

test.each([
  [true, "ready"],
  [false, "ErrImageNeverPull"],
])("a provider's credential is the node's: %s. Another service account then gets %s", async (isNodes, state) => {
  const { start, provided } = createNode();
  provided.push({ credential: { username: "u", password: "right" }, isNodes });
  expect([await start("IfNotPresent"), await start("Never")]).toEqual(["ready", state]);
});

test("a loaded image, and one that anyone can pull, are for every pod", async () => {
  const loaded = createNode();
  loaded.node.hasImage = true;
  expect([await loaded.start("Always", "wrong"), await loaded.start("Never")]).toEqual(["ErrImagePull", "ready"]);
  const { node, start } = createNode();
  node.isPublic = true;
  await start("IfNotPresent", "right");
  expect([await start("IfNotPresent"), await start("Never"), node.pulls]).toEqual(["ready", "ready", 2]);
});

test("a kubelet that crashes during a pull leaves the image closed", async () => {
  const { node, start } = createNode();
  node.hangsAfterPull = true;
  void start("IfNotPresent", "right");
  await expect.poll(() => node.hasImage).toBe(true);
  node.hangsAfterPull = false;
  expect([await start("IfNotPresent", "wrong"), await start("Never")]).toEqual(["ErrImagePull", "ErrImageNeverPull"]);
  expect([await start("IfNotPresent", "right"), await start("Never")]).toEqual(["ready", "ErrImageNeverPull"]);
});

const policy = "--image-pull-credentials-verification-policy";
const allowing = (list: string) => [
  `${policy}=NeverVerifyAllowlistedImages`,
  `--preloaded-images-verification-allowlist=${list}`,
];

test.each([
  [[`${policy}=AlwaysVerify`], "ErrImageNeverPull"],
  [allowing("registry.example/private"), "ready"],
  [allowing("other.example/app,registry.example/*"), "ready"],
  [allowing("registry.example/priv,registry.example/private/*"), "ErrImageNeverPull"],
])("the policy says whether a preloaded image needs a pull: %j", async (flags, state) => {
  const { node, start } = createNode(...flags);
  node.hasImage = true;
  expect(await start("Never")).toBe(state);
  // An allowlist does not open an image that the kubelet has pulled with credentials.
  expect([await start("Always", "right"), await start("Never"), await start("Never", "right")]).toEqual([
    "ready",
    "ErrImageNeverPull",
    "ready",
  ]);
});

test("under AlwaysVerify, a public image is pulled once, and the metrics say so", async () => {
  const { node, start, metrics } = createNode(`${policy}=AlwaysVerify`);
  Object.assign(node, { hasImage: true, isPublic: true });
  expect([await start("IfNotPresent"), await start("IfNotPresent"), node.pulls]).toEqual(["ready", "ready", 1]);
  expect(
    metrics
      .expose()
      .match(/^kubelet_imagemanager.*/gm)
      ?.toSorted(),
  ).toEqual([
    'kubelet_imagemanager_image_mustpull_checks_total{result="credentialRecordFound"} 1',
    'kubelet_imagemanager_image_mustpull_checks_total{result="mustAuthenticate"} 1',
    "kubelet_imagemanager_ondisk_pulledrecords 1",
    "kubelet_imagemanager_ondisk_pullintents 0",
  ]);
});

test.each(["app:1", "registry.example/a*", "*", "a/*/b"])("the allowlist entry %j is refused", (entry) => {
  expect(() => createNode(...allowing(entry))).toThrow("without tag or digest");
});

test("a missing pull Secret is reported only if the pull fails", async () => {
  const { start, events } = createNode();
  expect([await start("Always", "absent", "right"), events.splice(0)]).toEqual(["ready", ["Pulling", "Pulled"]]);
  await start("Always", "absent");
  expect(events).toContain("FailedToRetrieveImagePullSecret");
});
