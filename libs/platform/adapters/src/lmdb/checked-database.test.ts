// Proves that a commit leaves the main thread free. The checks themselves are tested through the storage.
import { mkdtempDisposableSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { runToEnd } from "@keelson/base";
import { expect, test, vi } from "vitest";
import { CheckedDatabase } from "./checked-database.ts";

test("the first commit of a new database creates no tree, which would block until the disk has synced", async () => {
  using directory = mkdtempDisposableSync(join(tmpdir(), "keelson-lmdb-"));
  const onDamage = () => expect.unreachable("nothing is damaged");
  const database = runToEnd(CheckedDatabase.open({ directory: directory.path, onDamage, maySkipSums: true }));
  const openDB = vi.spyOn(database.root, "openDB");
  await database.commit(0, () => undefined);
  await database.close();
  expect(openDB).not.toHaveBeenCalled();
});
