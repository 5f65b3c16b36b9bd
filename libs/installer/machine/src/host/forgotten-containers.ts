// Containers outlive their runtime. A containerd that has lost its database does not take them over: they would run on unseen, on
// images that are gone, and the kubelet would start each pod a second time on the same volumes.
import { existsSync, rmSync } from "node:fs";
import { join } from "node:path";
import { AppError } from "@keelson/base";
import type { MachineFiles } from "../files.ts";
import { entriesOf } from "./empty-folders.ts";
import { removeHostPortRules } from "./host-port-rules.ts";
import { stopLeftRuntime } from "./own-runtime.ts";
import { unmountAll } from "./remove-containers.ts";
import { readRuntimeRecords, removeSandboxRemains } from "./remove-sandboxes.ts";
import { killShims } from "./shims.ts";

export function hasRuntimeDatabase({ layout }: MachineFiles): boolean {
  return existsSync(join(layout.data("containerd"), "io.containerd.metadata.v1.bolt/meta.db"));
}

/** Does nothing while the runtime has its database. The pods' volumes stay mounted. Throws AppError `machine.command`. */
export async function removeForgottenContainers(files: MachineFiles): Promise<void> {
  if (hasRuntimeDatabase(files)) return;
  const records = readRuntimeRecords(files);
  await stopLeftRuntime(files);
  await killShims(files.runtime);
  await removeSandboxRemains(records);
  await removeHostPortRules(records.ids).catch((error: unknown) => {
    // A host on which iptables does not work has no such rules, and must still start.
    if (!(error instanceof AppError)) throw error;
  });
  for (const folder of [files.runtime, files.layout.data("containerd")]) {
    unmountAll(folder);
    for (const path of entriesOf(folder)) rmSync(path, { recursive: true, force: true });
  }
}
