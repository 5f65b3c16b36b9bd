// Proves that a collection is forced only when buffers have piled up, and that they stay bounded however much data moves.
import { expect, test } from "vitest";
import { DeadBuffers } from "./dead-buffers.ts";

const kb = 1024;
const bytesMax = 1024 * kb;

function processWithBuffers() {
  const memory = { alive: 0, dead: 0, collections: 0 };
  const buffers = new DeadBuffers({
    bytesMax,
    measure: () => memory.alive + memory.dead,
    collect: () => {
      memory.dead = 0;
      memory.collections++;
    },
  });
  return { memory, buffers };
}

test("a long stream keeps its dead buffers near the limit", () => {
  const { memory, buffers } = processWithBuffers();
  let peak = 0;
  for (let i = 0; i < 10_000; i++) {
    memory.dead += 48 * kb;
    peak = Math.max(peak, memory.dead);
    buffers.moved(16 * kb);
  }
  expect(peak).toBeLessThan(1.5 * bytesMax);
  expect(memory.collections).toBeLessThan((10_000 * 48 * kb) / bytesMax);
});

test("traffic whose garbage V8 collects by itself forces nothing", () => {
  const { memory, buffers } = processWithBuffers();
  for (let i = 0; i < 10_000; i++) {
    memory.dead = i % 10 === 0 ? 0 : memory.dead + 48 * kb;
    buffers.moved(16 * kb);
  }
  expect(memory.collections).toBe(0);
});

test("buffers that stay alive cause one collection, not one for each measurement", () => {
  const { memory, buffers } = processWithBuffers();
  buffers.moved(bytesMax);
  memory.alive = 10 * bytesMax;
  for (let i = 0; i < 100; i++) buffers.moved(bytesMax);
  expect(memory.collections).toBe(1);
});
