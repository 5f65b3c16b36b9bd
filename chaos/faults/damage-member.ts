// Damages one file or directory of one member, while it runs or between a stop and a start.
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { Prng } from "@keelson/base";
import type { Restarter } from "../cluster/restarter.ts";
import type { StoreCluster } from "../cluster/store-cluster.ts";
import {
  cutFile,
  type DataFile,
  deleteFile,
  flipBit,
  forgetRepairs,
  keepCopy,
  listDataFiles,
  pickFileToFlip,
  putCopyBack,
  unlessGone,
} from "./file-damage.ts";

export const harms = ["flipped", "cut", "deleted", "older"] as const;

export type DamageOrder = {
  readonly harm: (typeof harms)[number];
  /** `DataFile.kind`. Undefined: a random one. */
  readonly kind?: string;
  readonly isRunning: boolean;
};

export type DamageScene = {
  readonly store: StoreCluster;
  readonly restarter: Restarter;
  readonly victim: string;
  readonly prng: Prng;
  /** Runs while a copy becomes old. */
  readonly meanwhile?: () => Promise<unknown>;
};

export type DamageDone = {
  readonly kind: string;
  /** What was done to which file. */
  readonly story: string;
  /** How the member was stopped. If it was running: how to stop it later. */
  readonly signal: "SIGTERM" | "SIGKILL";
};

/** A member commits its database within this time. */
export const commitMs = 3_500;

/** Undefined: there is no such file, or it has not changed since its copy, so nothing was damaged. */
export async function damageMember(order: DamageOrder, scene: DamageScene): Promise<DamageDone | undefined> {
  const { store, restarter, victim, prng } = scene;
  const signal = prng.pick(["SIGTERM", "SIGKILL"] as const);
  store.expectRepairs();
  await forgetRepairs(store.dataDir(victim));
  const older = order.harm === "older" ? await keepOlderCopy(order, scene) : undefined;
  if (!order.isRunning) await restarter.stop(victim, signal);
  const file = order.harm === "older" ? older : await pickFile(order, scene);
  const story = file && (await unlessGone(harm(order, file, scene)));
  if (!order.isRunning) restarter.start(victim);
  await rm(copyDirectory(store), { recursive: true, force: true });
  return file === undefined || story === undefined ? undefined : { kind: file.kind, story, signal };
}

async function pickFile(order: DamageOrder, { store, victim, prng }: DamageScene): Promise<DataFile | undefined> {
  const files = (await unlessGone(listDataFiles(store.dataDir(victim)))) ?? [];
  if (files.length === 0) return undefined;
  const takesDirectory = order.harm === "deleted" || order.harm === "older";
  if (order.kind === undefined && !(takesDirectory && prng.chance(0.5))) return pickFileToFlip(files, prng);
  const wanted = files.filter(({ kind, isDirectory }) =>
    order.kind === undefined ? isDirectory : kind === order.kind,
  );
  const used = wanted.filter(({ usedBytes, isDirectory }) => usedBytes > 0 || isDirectory);
  return used.length > 0 ? prng.pick(used) : wanted[0];
}

/** Copies a file, and lets the member write on. */
async function keepOlderCopy(order: DamageOrder, scene: DamageScene): Promise<DataFile | undefined> {
  const { store, victim, meanwhile } = scene;
  store.pause(victim);
  const file = await pickFile(order, scene);
  if (file !== undefined) await keepCopy(store.dataDir(victim), file, copyDirectory(store));
  store.resume(victim);
  await sleep(commitMs);
  await meanwhile?.();
  await sleep(commitMs);
  return file;
}

function harm(order: DamageOrder, file: DataFile, { store, victim, prng }: DamageScene): Promise<string | undefined> {
  const dataDir = store.dataDir(victim);
  switch (order.harm) {
    case "flipped":
      return flipBit(dataDir, file, prng);
    case "cut":
      return cutFile(dataDir, file, prng);
    case "deleted":
      return deleteFile(dataDir, file);
    case "older":
      return putCopyBack(dataDir, file, copyDirectory(store));
  }
}

function copyDirectory({ directory }: StoreCluster): string {
  return join(directory, "older");
}
