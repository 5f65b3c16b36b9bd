// Which cluster a `keelson certs` command is about: a local one, or the one that this machine belongs to.
import { existsSync } from "node:fs";
import { resolve } from "node:path";
import { machineFiles, type MachineFiles } from "@keelson/machine";
import type { FlagSpec, FlagValues } from "@keelson/process";
import { layoutOf, usualDataDir } from "@keelson/supervisor";

export const placeFlags = {
  "data-dir": { kind: "string", default: undefined, help: "data directory of a cluster that keelson up made" },
  root: {
    kind: "string",
    default: undefined,
    help: "folder below which the files of a machine lie (keelson init, join)",
  },
} as const satisfies FlagSpec;

export type Place = { readonly dataDir: string } | { readonly files: MachineFiles };

/** The one that the flags name; else a local cluster in the default directory; else this machine. */
export function placeOf({ "data-dir": dataDir, root }: FlagValues<typeof placeFlags>): Place {
  if (dataDir !== undefined) return { dataDir: resolve(dataDir) };
  const here = resolve(usualDataDir);
  if (root === undefined && existsSync(layoutOf(here).clusterFile)) return { dataDir: here };
  return { files: machineFiles(root) };
}
