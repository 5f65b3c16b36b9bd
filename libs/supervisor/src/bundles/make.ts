// Bundles for the programs of this checkout, made by a process of its own, which takes the bundler's memory with it.
import { spawn } from "node:child_process";
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { bundleOf, isInstalled, root } from "../own-modules/bundles.ts";

/** Resolves when the programs of a cluster have bundles; also when none can be made, for example where nobody may write. */
export async function ensureBundles(): Promise<void> {
  if (isInstalled || readdirSync(join(root, "services")).every((service) => bundleOf(service) !== undefined)) return;
  const maker = spawn(process.execPath, [join(import.meta.dirname, "main.ts")], { stdio: "ignore" });
  await new Promise<void>((resolve) => maker.once("exit", () => resolve()).once("error", () => resolve()));
}
