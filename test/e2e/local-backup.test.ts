// Proves that a local cluster's backup shows nothing by itself, and that its Secrets come back in a cluster with other keys.
import { readFileSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { ensureKeyringFile, keyringFileName } from "@keelson/components/encryption";
import { layoutOf } from "@keelson/supervisor";
import { expect, onTestFinished, test } from "vitest";
import { keelson, type Ran, smallControlPlane, startLocalCluster, temporaryDirectory } from "./local-cluster.ts";

const flags = [...smallControlPlane, "--runtime=hollow", "--nodes=1", "--port-base=24200"];

test("a backup is encrypted, and brings the keys of its Secrets to another cluster", { timeout: 240_000 }, async () => {
  const kept = temporaryDirectory("local-backup");
  let cluster = await startLocalCluster(flags);
  onTestFinished(async () => {
    await cluster.remove();
    rmSync(kept, { recursive: true, force: true });
  });
  const { dataDir, pki } = layoutOf(cluster.dataDir);
  const onCluster = (...words: string[]): Promise<Ran> => keelson(...words, "--data-dir", dataDir);
  const [backup, plain, passphrase] = [join(kept, "a.backup"), join(kept, "a.db"), join(kept, "passphrase")];
  await cluster.kubectl("create", "secret", "generic", "db", "--from-literal=password=swordfish");
  expect((await onCluster("backup", backup)).err).toContain(pki("backup-passphrase"));
  expect(readFileSync(backup).includes("/registry/")).toBe(false);
  expect((await onCluster("backup", "verify", backup)).out).toContain("its keys decrypt");
  expect((await onCluster("backup", plain, "--plain")).code).toBe(0);
  await cluster.down();

  // From here on it has the files of a cluster on another host.
  renameSync(pki("backup-passphrase"), passphrase);
  rmSync(pki(keyringFileName));
  ensureKeyringFile(pki(keyringFileName));
  expect((await onCluster("restore", plain)).err).toContain("--keyring-file");
  expect((await onCluster("restore", backup)).err).toContain("pki/backup-passphrase");
  expect((await onCluster("restore", backup, "--passphrase-file", passphrase)).code).toBe(0);
  cluster = await startLocalCluster(flags, dataDir);
  const { out } = await cluster.kubectl("get", "secret", "db", "--output=jsonpath={.data.password}");
  expect(atob(out)).toBe("swordfish");
});
