// Runs before each property test file while fuzzing. It replaces the seeds and run counts that the tests choose for CI:
// fast-check gets the round's seed and more runs, and tests that draw from our own Prng get the seed mixed into theirs.
import type { Parameters, Property } from "fast-check";
import { expect, vi } from "vitest";

const { seed, runsFactor, defaultRuns, propertyMsMax } = vi.hoisted(() => ({
  seed: Number(process.env["KEELSON_FUZZ_SEED"]),
  runsFactor: 20,
  defaultRuns: 100,
  propertyMsMax: Number(process.env["KEELSON_FUZZ_PROPERTY_MS"]),
}));

vi.mock("fast-check", async (original) => {
  const real = await original<typeof import("fast-check")>();
  const assert = <T>(property: Property<T>, parameters: Parameters<T> = {}): unknown => {
    const run = property.run.bind(property);
    const ownRuns = parameters.numRuns ?? defaultRuns;
    const deadlineMs = performance.now() + propertyMsMax;
    const interruption = new real.PreconditionFailure(true);
    let runs = 0;
    // The time limit cuts only the additional runs, because a test may assert what its own runs have covered.
    property.run = (value, context) =>
      runs++ < ownRuns || performance.now() < deadlineMs ? run(value, context) : interruption;
    return real.assert(property, { ...parameters, seed, numRuns: ownRuns * runsFactor });
  };
  return { ...real, assert };
});

vi.mock("../../../../libs/platform/base/src/prng.ts", async (original) => {
  const real = await original<typeof import("../../../../libs/platform/base/src/prng.ts")>();
  // Other files may expect particular numbers of a particular seed.
  // oxlint-disable-next-line vitest/no-standalone-expect -- reads the path of the test file, asserts nothing
  if (expect.getState().testPath?.endsWith(".prop.test.ts") !== true) return real;
  return { ...real, createPrng: (own: number | string) => real.createPrng(`${seed}/${own}`) };
});
