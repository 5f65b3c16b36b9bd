// Builds the index of pods by node in steps, because it must parse every pod.
import type { Clock } from "@keelson/ports";
import { selectedPerTurn } from "../limits.ts";
import type { Collection } from "./collection.ts";

export async function indexByNode(pods: Collection, clock: Pick<Clock, "soon">): Promise<void> {
  while (!pods.indexByNode(selectedPerTurn)) await new Promise<void>((resolve) => clock.soon(resolve));
}
