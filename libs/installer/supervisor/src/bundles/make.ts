// Builds the bundles of this checkout in a child process, so that the bundler's memory is released afterwards.
import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import { bundleOf, isInstalled, programNames } from "../own-modules/bundles.ts";

/** Resolves when the bundles are built, and also when they cannot be, for example in a read-only checkout. */
export async function ensureBundles(): Promise<void> {
  await buildBundles().catch(() => undefined); // the programs then run from their sources
}

/** Builds the bundles unless they are current. Rejects with the bundler's output when that fails. */
export async function buildBundles(): Promise<void> {
  if (isInstalled || programNames().every((service) => bundleOf(service) !== undefined)) return;
  await promisify(execFile)(process.execPath, [join(import.meta.dirname, "main.ts")]);
}
