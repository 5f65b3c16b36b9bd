// Properties of CPU lists, and of the choice of exclusive CPUs.
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { formatCpuList, parseCpuList, takeCpus } from "./cpu-sets.ts";

const topology = Array.from({ length: 16 }, (_, id) => ({ id, core: String(id % 8), socket: String(id % 2) }));
const someCpus = fc.subarray(topology.map(({ id }) => id));

test("a list is read back, and other text is refused", async () => {
  await fc.assert(
    fc.property(someCpus, (ids) => parseCpuList(formatCpuList(ids))?.join() === ids.join()),
    { seed: 1 },
  );
  expect(["1,", "-1", "2-1", "a", "0-99999999999"].flatMap((text) => parseCpuList(text) ?? [])).toEqual([]);
});

test("exactly the wanted number of free CPUs is taken whenever there are enough", async () => {
  const property = fc.property(someCpus, fc.nat(16), (free, count) => {
    const taken = takeCpus(topology, { count, free, wholeCoresOnly: false });
    expect(taken && new Set(taken.filter((id) => free.includes(id))).size).toBe(
      count <= free.length ? count : undefined,
    );
    const cores = takeCpus(topology, { count, free, wholeCoresOnly: true }) ?? [];
    expect(cores.filter((id) => !cores.includes((id + 8) % 16))).toEqual([]);
  });
  await fc.assert(property, { seed: 1 });
});
