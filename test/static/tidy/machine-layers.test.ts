// Proves that imports between the folders of `@keelson/machine` only point down, so that only the agent and the
// commands know all of its parts.
import { expect, test } from "vitest";
import { type FolderLayers, layerViolations } from "./folder-layers.ts";

const layers: FolderLayers = [
  ["files.ts", "kubeconfig-cache.ts", "full-disk.ts", "listeners.ts", "problem.ts", "settings"],
  ["data-directory", "pki", "releases", "store", "task.ts"],
  ["api", "flag-files", "repeat.ts"],
  ["access", "backup", "credentials", "host", "load-balancer"],
  ["discovery"],
  ["floating-ip", "processes", "request", "status"],
  ["problems"],
  ["dns", "encryption", "lifecycle", "rotation"],
  ["rollout"],
  ["init", "join", "leave", "standby", "store-only", "upgrade"],
  ["agent", "restore"],
  ["mod.ts"],
];

test("imports between a machine's folders point down", () => {
  expect(layerViolations("libs/installer/machine/src/", layers)).toEqual([]);
});
