// Runs a few histories of the backup's judge. `main.ts` runs many, each night.
import { join } from "node:path";
import { expect, test } from "vitest";
import { loadProduct } from "./product.ts";
import { runSeed } from "./run-seed.ts";

const product = await loadProduct(join(import.meta.dirname, "../../../.."));

// The low seeds and the high ones have each found faults. The last needs the archive.
test.each([
  2, 8, 12, 17, 23, 35, 53, 100_279, 101_216, 101_232, 200_270, 38_323_525, 38_324_586, 89_835_200, 89_835_982,
  317_265_955, 317_266_318, 352_594_847, 372_033_031, 693_307_401,
])("the history of seed %d has no fault", async (seed) => {
  const { findings, offered } = await runSeed(product, seed);
  expect([...findings]).toEqual([]);
  expect(offered).toBeGreaterThan(0);
});
