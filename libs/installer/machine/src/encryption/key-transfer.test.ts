// Proves that the keys reach a control plane through a store that never holds them, and that a machine without the
// service-account key gets none.
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { writeWhole } from "@keelson/adapters/whole-file";
import { text, utf8 } from "@keelson/base";
import { holderOf, keyringFileName, readKeyring } from "@keelson/components/encryption";
import type { StoreEntry } from "@keelson/etcd-client";
import { expect, onTestFinished, test } from "vitest";
import { machineFiles, type MachineFiles } from "../files.ts";
import { encryptionFiles, ensureEncryptionFiles } from "../pki/shared-keys.ts";
import { answerRequests, followKeys } from "./key-transfer.ts";

function newMachine(serviceAccountKey: string): MachineFiles {
  const files = machineFiles(mkdtempSync(join(tmpdir(), "keelson-keys-")));
  onTestFinished(() => rmSync(files.root, { recursive: true }));
  writeWhole(files.pki("sa.key"), serviceAccountKey);
  return files;
}

function textsOf(files: MachineFiles): readonly string[] {
  return encryptionFiles.map((name) => readFileSync(files.pki(name), "utf8"));
}

test("only a machine with the service-account key is answered, and the store learns nothing", async () => {
  const entries: StoreEntry[] = [];
  const store: Parameters<typeof followKeys>[0] = {
    grantLease: () => Promise.resolve(7n),
    create: (key, value) => {
      const revision = entries.push({ key: utf8(key), value, modRevision: 0, createRevision: 0, version: 1 });
      return Promise.resolve({ ok: true, revision });
    },
    range: (from) => {
      const below = entries.filter(({ key }) => text(key).startsWith(text(from)));
      return Promise.resolve({ entries: below, count: below.length, revision: entries.length });
    },
  };
  const [holder, newcomer, otherHolder] = [newMachine("shared"), newMachine("shared"), newMachine("another")];
  for (const files of [holder, otherHolder]) ensureEncryptionFiles(files);
  const keyring = readKeyring(holder.pki(keyringFileName));
  const others = [{ ...holderOf("cp-1", keyring), hasPassphrase: true }];

  const following = followKeys(store, newcomer, { others, serviceAccountKey: "shared" });
  await expect.poll(() => entries).toHaveLength(1);
  await answerRequests(store, otherHolder, "stranger");
  expect(entries).toHaveLength(1);
  await answerRequests(store, holder, "cp-1");
  await answerRequests(store, holder, "cp-1");
  await following;

  expect(entries).toHaveLength(2);
  expect(textsOf(newcomer)).toEqual(textsOf(holder));
  const stored = entries.map(({ value }) => text(value) + atob(text(value))).join();
  for (const secret of [keyring.keys[0]?.secret, textsOf(holder)[1]?.trim()]) expect(stored).not.toContain(secret);
});
