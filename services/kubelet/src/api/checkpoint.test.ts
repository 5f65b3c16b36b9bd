// Tests the API for checkpoints of containers.
import { emptyRuntimePod, type RuntimeContainer } from "@keelson/pods";
import { RpcError, rpcStatus } from "@keelson/ports";
import { createMemoryMachine } from "@keelson/sim";
import { expect, test } from "vitest";
import { responseOf } from "../../test/recorded-response.ts";
import { type CheckpointWorld, serveCheckpoint } from "./checkpoint.ts";

test("a running container is checkpointed into a directory that only root can open", async () => {
  const { files } = createMemoryMachine();
  const calls: unknown[] = [];
  const containers = [{ id: "id-1", name: "main", phase: "running" } as RuntimeContainer];
  const world: CheckpointWorld = {
    files,
    clock: { wallMs: () => 0 },
    rootDir: "/kubelet",
    runtimePod: (uid) => ({ ...emptyRuntimePod(uid, "shop", "web"), containers }),
    runtime: {
      checkpointContainer: (...call) =>
        calls.push(call) > 1 ? Promise.reject(new RpcError(rpcStatus.unimplemented, "no CRIU")) : Promise.resolve(),
    },
  };
  const pod = {
    metadata: { name: "web", namespace: "shop" },
    spec: { containers: [{ name: "main" }, { name: "waiting" }] },
  };
  const post = (container: string, timeout?: string) =>
    responseOf((response) => serveCheckpoint(world, { pod, container, timeout, response }));
  const location = "/kubelet/checkpoints/checkpoint-web_shop-main-1970-01-01T00:00:00Z.tar";
  expect(await post("main", "30")).toEqual({ status: 200, body: JSON.stringify({ items: [location] }) });
  expect([calls, (await files.look("/kubelet/checkpoints"))?.mode]).toEqual([
    [["id-1", { location, timeoutSeconds: 30 }]],
    0o700,
  ]);
  expect([await post("../x"), await post("waiting"), await post("main", "soon"), await post("main")]).toMatchObject([
    { status: 404 },
    { status: 500 },
    { status: 400 },
    { status: 500, body: expect.stringContaining("no CRIU") as string },
  ]);
});
