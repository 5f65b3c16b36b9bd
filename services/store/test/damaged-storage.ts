// A member's storage after a restart, with a flipped bit in one value.
import { createPrng, logIndex, must, term, utf8 } from "@keelson/base";
import { createStoreState, encodeProposal, stampClusterTime } from "@keelson/etcd";
import { MemoryStorage } from "@keelson/sim";

/** Revision 2 puts the key `damaged`, and revision 3 the key `sound`. Each value repeats its key. */
export async function storageWithDamagedValue(): Promise<MemoryStorage> {
  const storage = new MemoryStorage();
  const state = createStoreState({ storage });
  for (const [i, name] of ["damaged", "sound"].entries()) {
    const payload = stampClusterTime(encodeProposal({ put: { key: utf8(name), value: utf8(name.repeat(1_000)) } }), 0);
    state.applyBatch([{ index: logIndex(i + 1), term: term(1), payload }]);
  }
  await state.flush();
  storage.crash(createPrng("restart"));
  storage.files.flip(must(storage.files.list()[0], "the values are in a file"), 100, 0);
  return storage;
}
