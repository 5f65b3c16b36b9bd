// In a recording, an object that a list found may be much older than its first revision: its resource may not have been
// recorded before. So an undo does not delete it as new unless it is forced.
import type { LoadedChange } from "@keelson/history";
import type { Planner } from "./planner.ts";

export function checkFoundCreation(planner: Planner, creation: LoadedChange | undefined): void {
  if (creation?.cause.authorFrom === "list")
    planner.conflict(creation.row.ref, "was found after a gap in the recording, and may be older", {
      isForceable: true,
    });
}
