// The intended differences that the traffic scenarios show.
import type { Difference } from "../scenario.ts";

export const differences: readonly Difference[] = [];
