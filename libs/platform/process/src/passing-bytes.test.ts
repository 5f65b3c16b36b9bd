// Proves how often a garbage collection is triggered while data streams through.
import { expect, it } from "vitest";
import { PassingBytes } from "./passing-bytes.ts";

it("asks for a collection once per bound, not per piece", () => {
  let collections = 0;
  const passing = new PassingBytes(() => collections++, 4_000);
  const piece = 1_000;
  for (let i = 0; i < 3; i++) passing.add(piece);
  expect(collections).toBe(0);
  passing.add(piece);
  expect(collections).toBe(1);
  for (let i = 0; i < 8; i++) passing.add(piece);
  expect(collections).toBe(3);
});
