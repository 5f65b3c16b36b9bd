// Proves that a file of the log which another program removes counts as damage, whether or not it was read before.
import { globSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { emptyBytes, logIndex, term, utf8 } from "@keelson/base";
import { createStoreState, encodeProposal } from "@keelson/etcd";
import { etcdserverpb } from "@keelson/wire";
import { expect, onTestFinished, test } from "vitest";
import { openLmdbStorage } from "./lmdb-storage.ts";

test.each([{ foundBy: "a range" }, { foundBy: "the scrub" }])("$foundBy finds it", async ({ foundBy }) => {
  const directory = mkdtempSync(join(tmpdir(), "keelson-lost-file-"));
  const storage = openLmdbStorage({ directory });
  onTestFinished(() => storage.close().finally(() => rmSync(directory, { recursive: true })));
  const reported: string[] = [];
  const state = createStoreState({ storage, onDamage: ({ code }) => reported.push(code) });
  const key = utf8("key");
  state.applyBatch([{ index: logIndex(1), term: term(1), payload: encodeProposal({ put: { key, value: key } }) }]);
  await state.flush();
  const range = (): unknown => state.range({ ...etcdserverpb.RangeRequest.decode(emptyBytes), key });
  if (foundBy === "the scrub") range(); // the file is mapped from now on
  for (const path of globSync(`${directory}/log/*`)) rmSync(path);

  expect(foundBy === "a range" ? range : () => [...state.scrub.presence()]).toThrow(/is damaged.*ENOENT/);
  expect(reported).toEqual(["storage.damaged"]);
});
