// Faults of the network between the machines of a lab. The rules are in the bridge that joins them, so no machine can see or
// remove them, and a dropped packet causes no error at its sender.
import type { Lab } from "../../test/fixtures/machines/lab.ts";

const table = "bridge chaos";

/** Drops every frame from the first machine of each pair to the second, until `repairNetwork`. */
export function dropBetween(lab: Lab, pairs: readonly (readonly [from: string, to: string])[]): Promise<void> {
  return setRules(
    lab,
    pairs.map(([from, to]) => `iifname "${lab.link(from)}" oifname "${lab.link(to)}" drop`),
  );
}

/** Drops this percentage of the frames between any two machines, at random, until `repairNetwork`. */
export function dropAtRandom(lab: Lab, percent: number): Promise<void> {
  return setRules(lab, [`numgen random mod 100 < ${percent} counter drop`]);
}

/** How many frames `dropAtRandom` has dropped. */
export async function framesDropped(lab: Lab): Promise<number> {
  return Number(/counter packets (\d+)/.exec(await lab.runOutside(["nft", `list table ${table}`]))?.[1] ?? 0);
}

/** Ends the faults of this file. */
export function repairNetwork(lab: Lab): Promise<void> {
  return setRules(lab, []);
}

async function setRules(lab: Lab, rules: readonly string[]): Promise<void> {
  const chain = ["type filter hook forward priority 0", ...rules].join("\n");
  const script = `table ${table}\ndelete table ${table}\ntable ${table} {\nchain faults {\n${chain}\n}\n}\n`;
  await lab.runOutside(["nft", "-f", "-"], script);
}
