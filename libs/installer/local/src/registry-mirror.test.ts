// Proves that `--registry-mirror` lasts from one `keelson up` to the next, until it is replaced or emptied.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { layoutOf } from "@keelson/supervisor";
import { expect, onTestFinished, test } from "vitest";
import { plannedIdentity, saveIdentity } from "./cluster-file.ts";
import { realNodesOf } from "./machines/real-nodes.ts";
import { parseUp } from "./options.ts";

test("a registry mirror is kept, replaced or wholly removed", () => {
  const layout = layoutOf(mkdtempSync(`${tmpdir()}/keelson-mirror-`));
  onTestFinished(() => rmSync(layout.dataDir, { recursive: true }));
  const up = (...flags: readonly string[]) => {
    const parsed = parseUp(flags, {});
    if (!parsed.ok) throw new Error(parsed.problems.join());
    const identity = plannedIdentity(layout.clusterFile, parsed.request, () => ({ runtime: "containerd" }));
    saveIdentity(layout.clusterFile, identity);
    return [identity.options.registryMirror, realNodesOf(identity, layout, [])?.isMirrorRemoved];
  };
  expect(up("--registry-mirror=http://127.0.0.1:5000")).toEqual(["http://127.0.0.1:5000", false]);
  expect(up()).toEqual(["http://127.0.0.1:5000", false]);
  expect(up("--registry-mirror=http://127.0.0.1:5001")).toEqual(["http://127.0.0.1:5001", false]);
  expect(up("--registry-mirror=")).toEqual(["", true]);
});
