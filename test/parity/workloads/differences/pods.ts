// The intended differences that the pod scenarios show.
import type { Difference } from "../scenario.ts";

export const differences: readonly Difference[] = [];
