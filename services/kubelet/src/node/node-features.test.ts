// Proves that the kubelet creates a container's log directory for every runtime that is not known to do so itself.
import { expect, test } from "vitest";
import { nodeFeatures } from "./node-features.ts";

test.each([
  ["containerd", false],
  ["cri-o", true],
  ["docker", true],
])("%s needs a log directory: %s", async (runtimeName, needsLogDirectory) => {
  const runtime = {
    version: () => Promise.resolve({ runtimeName, runtimeVersion: "1.36.3" }),
    status: () => Promise.resolve({ runtimeHandlers: [] }),
  };
  const world = { runtime, clock: { monoMs: () => 0 }, files: { look: () => Promise.resolve(undefined) } };
  expect(await nodeFeatures(world as never)()).toMatchObject({ needsLogDirectory });
});
