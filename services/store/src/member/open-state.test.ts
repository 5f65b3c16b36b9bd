// Proves that a start converts the data only as far as its flags ask, and that a conversion without room changes nothing.
import { logIndex, term, utf8 } from "@keelson/base";
import { encodeProposal, type StoreState } from "@keelson/etcd";
import { MemoryStorage, silentTelemetry } from "@keelson/sim";
import { expect, test } from "vitest";
import { openState, type OpenStateOptions } from "./open-state.ts";

class CountingStorage extends MemoryStorage {
  defragmentations = 0;

  defragment(): Promise<void> {
    this.defragmentations++;
    return Promise.resolve();
  }
}

function start(storage: MemoryStorage, flags: Partial<OpenStateOptions> = {}): Promise<StoreState> {
  return openState({ storage, telemetry: silentTelemetry, onFatal: (error) => expect.fail(String(error)), ...flags });
}

test("each start leaves the format that its flags ask for, and defragments on the way back to 4", async () => {
  const storage = new CountingStorage();
  const starts: Partial<OpenStateOptions>[] = [
    { dataFormat: 3 },
    { historyIndex: "sparse" },
    { historyIndex: "full" },
    {},
    { historyIndex: "sparse" },
    { dataFormat: 4 },
    { dataFormat: 4 },
  ];
  const formats: number[] = [];
  for (const flags of starts) {
    const state = await start(storage, flags);
    await state.flush();
    formats.push(state.dataFormat);
  }
  expect(formats).toEqual([3, 3, 1, 1, 2, 4, 4]);
  expect(storage.defragmentations).toBe(1);
});

test.each([
  { from: 4, to: 3, defragmentations: 1 },
  { from: 3, to: 4, defragmentations: 0 },
] as const)("without room to convert to $to, the data keeps format $from", async ({ from, to, defragmentations }) => {
  const storage = new CountingStorage();
  const state = await start(storage, { dataFormat: from });
  // More than one step of a conversion.
  for (let index = 1; index <= 5; index++) {
    const payload = encodeProposal({ put: { key: utf8(`key ${index}`), value: new Uint8Array(1_000_000) } });
    state.applyBatch([{ index: logIndex(index), term: term(1), payload }]);
  }
  await state.flush();
  storage.files.roomBytes = 16 * 1024 * 1024;
  await expect(start(storage, { dataFormat: to })).rejects.toThrow(`keeps format ${from}`);
  expect(storage.defragmentations).toBe(defragmentations);
  expect(await start(storage)).toMatchObject({ dataFormat: from, stateHash: state.stateHash });
});
