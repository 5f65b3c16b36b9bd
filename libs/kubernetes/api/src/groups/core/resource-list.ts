// Defaulting of maps from resource names to amounts.
import { formatQuantity, quantityOf } from "../../values/quantity.ts";

const nanosPerMilli = 1_000_000n;

/** Rounds each amount away from zero to a whole number of thousandths, as the core group does. */
export function roundToMilli(...lists: readonly (Record<string, string> | undefined)[]): void {
  for (const list of lists)
    for (const [name, amount] of Object.entries(list ?? {})) {
      // Only these canonical forms can be finer than a thousandth.
      if (list === undefined || !/[un]$|e-/.test(amount)) continue;
      const quantity = quantityOf(amount);
      const rest = quantity.nanos % nanosPerMilli;
      const step = rest === 0n ? 0n : rest > 0n ? nanosPerMilli : -nanosPerMilli;
      list[name] = formatQuantity({ ...quantity, nanos: quantity.nanos - rest + step });
    }
}
