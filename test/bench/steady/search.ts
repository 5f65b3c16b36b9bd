// The search for the largest load that a control plane holds. A load is a multiple of the first one.

export type Bounds = {
  /** The largest factor that was held, and the smallest that was not. */
  held?: number;
  missed?: number;
};

const step = 1.5;
/** Turns differ by more than this, so a closer result would mean nothing. */
const precision = 1.15;
const triesMax = 8;

/** Steps up or down until the outcome changes, and then bisects. */
export async function largestLoad(holds: (factor: number) => Promise<boolean>, factorMax: number): Promise<Bounds> {
  const bounds: Bounds = {};
  let factor: number | undefined = 1;
  for (let tries = 0; tries < triesMax && factor !== undefined; tries++) {
    bounds[(await holds(factor)) ? "held" : "missed"] = factor;
    factor = nextFactor(bounds, factorMax);
  }
  return bounds;
}

function nextFactor({ held, missed }: Bounds, factorMax: number): number | undefined {
  if (held === undefined) return (missed ?? step) / step;
  if (missed === undefined) return held < factorMax ? Math.min(held * step, factorMax) : undefined;
  return missed / held > precision ? Math.sqrt(held * missed) : undefined;
}
