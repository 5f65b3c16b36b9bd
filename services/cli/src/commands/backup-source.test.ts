// Proves that a cluster which has lost the keys of its Secrets makes no backup, which would replace those that have them.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { utf8 } from "@keelson/base";
import { ensureKeyringFile, keyringFileName, type Progress } from "@keelson/components/encryption";
import { machineFiles, type MachineSettings } from "@keelson/machine";
import type { RpcChannel } from "@keelson/ports";
import { layoutOf } from "@keelson/supervisor";
import { etcdserverpb } from "@keelson/wire";
import { expect, onTestFinished, test } from "vitest";
import { localManifest, type Machine, manifestOf } from "./backup-source.ts";

function machineWithoutKeys(): Machine {
  const files = machineFiles(mkdtempSync(join(tmpdir(), "keelson-backup-source-")));
  onTestFinished(() => rmSync(files.root, { recursive: true, force: true }));
  return { files, settings: { cluster: { storeToken: "t" } } as MachineSettings };
}

function storeWith(progress: Progress | undefined): RpcChannel {
  const kvs = progress === undefined ? [] : [{ value: utf8(JSON.stringify(progress)) }];
  const unary = (method: unknown) => Promise.resolve(method === etcdserverpb.KV.Range ? { kvs } : { members: [] });
  return { unary } as unknown as RpcChannel;
}

test("a cluster with encrypted Secrets is backed up only with their keys", async () => {
  const machine = machineWithoutKeys();
  const store = storeWith({ rewrittenWith: "keelson-1-ab" });
  await expect(manifestOf(machine, store)).rejects.toMatchObject({
    code: "backup.file-error",
    message: expect.stringContaining(machine.files.pki(keyringFileName)),
  });
  ensureKeyringFile(machine.files.pki(keyringFileName));
  expect(Object.keys((await manifestOf(machine, store)).pki)).toEqual([keyringFileName]);
});

test("so is a local cluster, and a store without encrypted Secrets needs no keys", async () => {
  const { layout } = machineWithoutKeys().files;
  const store = storeWith({ rewrittenWith: "keelson-1-ab" });
  await expect(async () => localManifest(layout.dataDir, store)).rejects.toMatchObject({ code: "backup.file-error" });
  expect((await localManifest(layout.dataDir, storeWith(undefined))).pki).toEqual({});
  ensureKeyringFile(layoutOf(layout.dataDir).pki(keyringFileName));
  expect(Object.keys((await localManifest(layout.dataDir, store)).pki)).toEqual([keyringFileName]);
});

test.for([undefined, { hasPlainCopies: true } as const])(
  "an upgraded cluster that has no keys yet is backed up: %j",
  async (progress) => {
    expect((await manifestOf(machineWithoutKeys(), storeWith(progress))).pki).toEqual({});
  },
);
