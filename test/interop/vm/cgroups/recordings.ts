// What upstream's kubelet made of the guest, as recorded by `npm run vm -- cgroups --upstream=record`.
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Observation } from "./observe.ts";
import type { Driver } from "./variants.ts";

const fileOf = (driver: Driver): string => join(import.meta.dirname, `upstream-${driver}.json`);

export function readRecording(driver: Driver): Observation {
  return JSON.parse(readFileSync(fileOf(driver), "utf8")) as Observation;
}

export function writeRecording(driver: Driver, observation: Observation): void {
  writeFileSync(fileOf(driver), `${JSON.stringify(observation, undefined, 2)}\n`);
}
