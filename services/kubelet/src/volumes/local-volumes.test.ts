// Proves that a node deletes the data of its volumes when they are deleted, keeps what is to be retained, and never
// touches anything outside its directory.
import { localPath, resources, type PersistentVolume } from "@keelson/api";
import { createPrng, utf8 } from "@keelson/base";
import { createScope } from "@keelson/process";
import { createMemoryApi, createMemoryMachine, createVirtualClock, silentTelemetry } from "@keelson/sim";
import { expect, test } from "vitest";
import { makeDirectories } from "./directories.ts";
import { followLocalVolumes } from "./local-volumes.ts";

const directory = "/var/lib/kubelet/local-volumes";
const volume = (name: string, path: string, node: string, policy: string): PersistentVolume => ({
  apiVersion: "v1",
  kind: "PersistentVolume",
  metadata: { name, labels: { [localPath.nodeLabel]: node }, finalizers: [localPath.finalizer] },
  spec: { hostPath: { path }, persistentVolumeReclaimPolicy: policy },
});

test("data go with their volume, and nothing else does", async () => {
  const clock = createVirtualClock(() => new Promise<void>((resolve) => setImmediate(resolve)));
  const api = createMemoryApi(clock);
  const { files } = createMemoryMachine();
  const failures: unknown[] = [];
  const scope = createScope("test", { clock, onFailure: (_, error) => failures.push(error) });
  const volumes = [
    volume("gone", `${directory}/gone`, "n1", "Delete"),
    volume("retained", `${directory}/retained`, "n1", "Retain"),
    volume("foreign", "/etc/foreign", "n1", "Delete"),
    volume("other", `${directory}/other`, "n2", "Delete"),
  ];
  for (const each of volumes) {
    const path = each.spec?.hostPath?.path ?? "";
    await makeDirectories(files, path);
    await files.write(`${path}/data`, utf8("x"), 0o600);
    await api.create(resources.persistentvolumes, each);
  }
  const world = {
    client: api,
    clock,
    files,
    logger: silentTelemetry.logger,
    randomness: createPrng("v"),
    nodeName: "n1",
    directory,
  };
  scope.run("volumes", (own) => followLocalVolumes(world, own));
  await clock.advance(5_000);
  expect(await files.list(directory)).toEqual(["gone", "other", "retained"]);
  for (const { metadata } of volumes) await api.delete(resources.persistentvolumes, metadata.name ?? "");
  await clock.advance(5_000);
  expect(await files.list(directory)).toEqual(["other", "retained"]);
  expect(await files.list("/etc/foreign")).toEqual(["data"]);
  const left = await api.list(resources.persistentvolumes);
  expect(left.ok && left.object.items.map(({ metadata }) => metadata.name)).toEqual(["other"]);
  await scope.stop();
  expect(failures).toEqual([]);
});
