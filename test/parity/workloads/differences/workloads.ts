// The intended differences that the controller scenarios show.
import type { Difference } from "../scenario.ts";

export const differences: readonly Difference[] = [];
