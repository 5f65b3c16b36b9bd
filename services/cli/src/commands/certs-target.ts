// Selects the cluster for a `keelson certs` command: a local one, or the one that this machine belongs to.
import { existsSync } from "node:fs";
import { resolve } from "node:path";
import { machineFiles, type MachineFiles } from "@keelson/machine";
import type { FlagSpec, FlagValues } from "@keelson/process";
import { layoutOf, usualDataDir } from "@keelson/supervisor";

export const targetFlags = {
  "data-dir": { kind: "string", default: undefined, help: "data directory of a cluster created by keelson up" },
  root: {
    kind: "string",
    default: undefined,
    help: "root directory of a machine set up by keelson init or join",
  },
} as const satisfies FlagSpec;

export type CertsTarget = { readonly dataDir: string } | { readonly files: MachineFiles };

/** The cluster that the flags select; otherwise a local cluster in the default directory; otherwise this machine. */
export function certsTargetOf({ "data-dir": dataDir, root }: FlagValues<typeof targetFlags>): CertsTarget {
  if (dataDir !== undefined) return { dataDir: resolve(dataDir) };
  const here = resolve(usualDataDir);
  if (root === undefined && existsSync(layoutOf(here).clusterFile)) return { dataDir: here };
  return { files: machineFiles(root) };
}
