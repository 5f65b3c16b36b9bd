// What this machine had before the latest rollout that touched it.
import { join } from "node:path";
import { writeWhole } from "@keelson/adapters/whole-file";
import type { RollbackPoint } from "@keelson/lifecycle";
import type { MachineFiles } from "../files.ts";
import { readState, releasesFolder } from "./selection.ts";

const pointFile = (files: MachineFiles): string => join(releasesFolder(files), "rollback-point.json");

export function readRollbackPoint(files: MachineFiles): RollbackPoint | undefined {
  return readState<RollbackPoint>(pointFile(files));
}

export function saveRollbackPoint(files: MachineFiles, point: RollbackPoint): void {
  writeWhole(pointFile(files), `${JSON.stringify(point)}\n`);
}
