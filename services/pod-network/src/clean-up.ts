// Removes what this program created on the machine. Pods keep the interfaces and addresses that the runtime gave them.
import type { Disk, Programs } from "@keelson/ports";
import { cniFileName } from "./cni-config.ts";
import { removeOverlay } from "./machine/overlay.ts";
import { setRoutes } from "./machine/routes.ts";
import { removeTable } from "./packet-filter.ts";

export async function cleanUp(
  world: { readonly disk: Disk; readonly programs: Programs },
  cniConfDir: string,
): Promise<void> {
  await world.disk.remove(`${cniConfDir}/${cniFileName}`);
  await setRoutes(world.programs, new Map());
  await removeOverlay(world.programs);
  await removeTable(world.programs);
}
