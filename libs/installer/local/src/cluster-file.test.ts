// Proves that no stored setting of a data directory is dropped by giving another.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { plannedIdentity, saveIdentity } from "./cluster-file.ts";
import { type ClusterOptions, parseUp } from "./options.ts";

let dataDir = "";

beforeEach(() => {
  dataDir = mkdtempSync(join(tmpdir(), "keelson-settings-"));
});

afterEach(() => rmSync(dataDir, { recursive: true }));

function up(...flags: readonly string[]): ClusterOptions {
  const parsed = parseUp(flags, {});
  if (!parsed.ok) throw new Error(parsed.problems.join());
  const file = join(dataDir, "cluster.json");
  const identity = plannedIdentity(file, parsed.request, () => ({ runtime: "containerd" }));
  saveIdentity(file, identity);
  return identity.options;
}

test("--extra-args adds to the stored flags, and --remove-extra-args takes one back", () => {
  up("--extra-args=apiserver.encryption-provider-config=/e.yaml,kubelet.max-pods=50");
  expect(up("--extra-args=apiserver.v=2,kubelet.max-pods=60").extraArgs).toEqual({
    apiserver: { "encryption-provider-config": "/e.yaml", v: "2" },
    kubelet: { "max-pods": "60" },
  });
  expect(up("--remove-extra-args=apiserver.v,kubelet.max-pods").extraArgs).toEqual({
    apiserver: { "encryption-provider-config": "/e.yaml" },
  });
  expect(() => up("--remove-extra-args=apiserver.v")).toThrow("apiserver.v is not set");
  expect(() => up("--extra-args=")).toThrow("--remove-extra-args");
});

test("shared paths are added and removed one by one", () => {
  up("--share-path=/srv/a,/srv/b/");
  expect(up("--share-path=/srv/c", "--unshare-path=/srv/b")).toMatchObject({ sharedPaths: ["/srv/a", "/srv/c"] });
  expect(() => up("--unshare-path=/srv/b")).toThrow("/srv/b is not shared");
});

test("only the nodes of an earlier release's cluster go on seeing the host's files", () => {
  const { sharedPaths: _paths, ...earlier } = up();
  expect(up().showsHostFiles).toBeUndefined();
  saveIdentity(join(dataDir, "cluster.json"), { format: 1, token: "t", options: earlier });
  expect([up().showsHostFiles, up().showsHostFiles]).toEqual([true, true]);
});

test("each setting leaves all the others as they are", () => {
  const settings = [
    "--nats-servers=1",
    "--apiservers=3",
    "--schedulers=1",
    "--scheduler-config=/s.yaml",
    "--extra-args=kubelet.max-pods=50",
    "--extra-args=store.snapshot-count=9",
    "--descheduler-interval=1m",
    "--controller-managers=1",
    "--registry-mirror=http://127.0.0.1:5000",
    "--nodes=2",
    "--share-path=/srv/a",
    "--share-path=/srv/b",
    "--disable=ingress",
    "--history=3d",
    "--history-size=3Gi",
    "--history-secrets=2h",
  ];
  const together = up(...settings);
  rmSync(join(dataDir, "cluster.json"));
  for (const setting of settings) up(setting);
  expect(up()).toEqual(together);
});
