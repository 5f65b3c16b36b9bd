// Removes what this program created on the machine. Pods keep the interfaces and addresses that the runtime gave them.
import { leaseTableName, witnessTableName } from "@keelson/netrules";
import type { Disk, Programs } from "@keelson/ports";
import { CniFile } from "./cni-file.ts";
import { removeOverlay } from "./machine/overlay.ts";
import { setRoutes } from "./machine/routes.ts";
import { removeWireGuard } from "./machine/wireguard.ts";
import { podTables, removeTables } from "./packet-filter.ts";

export async function cleanUp(
  world: { readonly disk: Disk; readonly programs: Programs },
  cniConfDir: string,
  runDir?: string,
): Promise<void> {
  await new CniFile(world, cniConfDir, runDir).remove();
  await setRoutes(world.programs, new Map());
  await removeOverlay(world.programs);
  await removeWireGuard(world.programs);
  await removeTables(world.programs, [...Object.values(podTables), witnessTableName, leaseTableName]);
}
