// The CNI directory of a node whose pod network is not Keelson's. Network add-ons install their plug-in there, and
// expect the standard plug-ins beside it.
import { copyFileSync, existsSync, mkdirSync } from "node:fs";
import { join } from "node:path";
import { renameDurably } from "@keelson/adapters/whole-file";

export const sharedCniFolder = "/opt/cni/bin";

const standardPlugins = ["bandwidth", "bridge", "host-local", "loopback", "portmap", "ptp", "tuning"] as const;

/** Adds those that `folder` lacks. They are copied: an installer in a container could not replace a symbolic link. */
export function addStandardPlugins(from: string, folder: string): void {
  mkdirSync(folder, { recursive: true });
  for (const name of standardPlugins) {
    const [source, target] = [join(from, name), join(folder, name)];
    if (!existsSync(source) || existsSync(target)) continue;
    copyFileSync(source, `${target}.new`);
    renameDurably(`${target}.new`, target);
  }
}
