// Tests that an image that was pulled with credentials is not used by a pod that lacks them.
import type { Pod, Secret } from "@keelson/api";
import { createMemoryMachine, createVirtualClock, silentTelemetry } from "@keelson/sim";
import { newMemory, pullStarted, type RegistryCredential } from "@keelson/pods";
import { expect, test } from "vitest";
import type { ExecutorHost, ExecutorWorld } from "./executor-world.ts";
import { PullRecords } from "./pull-records.ts";
import { Semaphore } from "./semaphore.ts";
import { pullImage } from "./steps/pull-image.ts";

const image = "registry.example/private:1";

function createNode() {
  const { files } = createMemoryMachine();
  const node = { hasImage: false, isPublic: false, hangsAfterPull: false, pulls: 0 };
  const runtime = {
    imageRef: async () => (node.hasImage ? "sha256:1" : undefined),
    pull: async (_image: string, credential: RegistryCredential | undefined) => {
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
  /** Each call is a new kubelet. Returns the state of the image for a pod with these pull Secrets. */
  const start = async (policy: string, ...secrets: readonly string[]): Promise<string | undefined> => {
    const container = { name: "c", image };
    const pod: Pod = {
      metadata: { namespace: "d" },
      spec: { containers: [container], imagePullSecrets: secrets.map((name) => ({ name })) },
    };
    let memory = pullStarted(newMemory(0), container);
    const world = {
      runtime,
      pullRecords: new PullRecords(files, "/kubelet", async () => [{ id: "sha256:1" }]),
      objects: { read: async (_uid: string, _resource: string, key: string) => secretOf(key.slice(2)) },
      clock: createVirtualClock(() => Promise.resolve()),
      telemetry: silentTelemetry,
      events: { record: () => undefined },
      pulls: new Semaphore(1),
      scope: { stopped: false },
      imageNameProblem: () => undefined,
    };
    const host = {
      pod,
      memory: () => memory,
      setMemory: (next: typeof memory) => (memory = next),
      wake: () => undefined,
    };
    await pullImage(world as unknown as ExecutorWorld, host as unknown as ExecutorHost, container, policy);
    const state = memory.images.get("c");
    return state?.kind === "failed" ? state.reason : state?.kind;
  };
  return { node, start };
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
