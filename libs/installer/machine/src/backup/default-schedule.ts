// The schedule of a cluster whose operator has set none.
import { join } from "node:path";
import type { MachineFiles } from "../files.ts";

export function defaultBackupDirectory({ layout }: MachineFiles): string {
  return join(layout.dataDir, "backups");
}
