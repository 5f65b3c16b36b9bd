// Proves that a request ends at each of its limits with an error, and that a page ends before them with a token.
import { builtinKinds } from "@keelson/api";
import { utf8 } from "@keelson/base";
import { expect, test } from "vitest";
import { Budget } from "./budget.ts";
import { pageRowsMax, requestBytesMax, requestWorkMax } from "./limits.ts";
import { records } from "./queries/records.ts";
import { state } from "./queries/state.ts";
import { Reader } from "./reader.ts";
import { RevisionIndex } from "./revision-index.ts";

/** A history of changes of one Secret, and a caller without rights. */
function readerOf(length: number): { readonly reader: Reader; readonly ranges: unknown[] } {
  const index = new RevisionIndex();
  const change = { cause: new Uint8Array(0), keys: [{ key: utf8("/registry/secrets/vault/s"), version: 2 }] };
  const revisions = Array.from({ length }, (_, i) => ({ ...change, revision: i + 1 }));
  index.add({ revisions, compactedRevision: 0, currentRevision: length });
  const ranges: unknown[] = [];
  const unused = (): never => expect.unreachable("nothing may be read");
  const range = async (...asked: unknown[]) => (ranges.push(asked), { entries: [], count: 0, revision: length });
  const source = { get: unused, scan: unused, revisions: unused, range };
  const options = { source, index, kinds: builtinKinds, showsSecrets: false, authorize: async () => false };
  return { reader: new Reader({ ...options, past: { permissionOf: unused, oldSecretsIn: unused } }), ranges };
}

test("the state for a caller without rights takes one read, of the namespaces' names", async () => {
  const { reader, ranges } = readerOf(10);
  const page = await state(reader, { revision: 10, resource: undefined, after: "", limit: 1 });
  expect([page, ranges.length]).toEqual([{ items: [], last: undefined }, 1]);
});

test(
  "a page ends at the same revision whether or not the rows that it passed over were in its scope",
  { timeout: 60_000 },
  async () => {
    const { reader } = readerOf(pageRowsMax + 10);
    for (const namespace of ["vault", "other"]) {
      const page = await records(reader, { object: undefined, namespace, after: 0, until: Infinity, limit: 1 });
      expect(page).toEqual({ items: [], last: pageRowsMax });
    }
  },
);

test("work and bytes beyond the limits fail, and so does any work after a cancellation", () => {
  const [busy, large] = [new Budget(() => false), new Budget(() => false)];
  busy.spend(requestWorkMax);
  expect(() => busy.spend(1)).toThrow(`at most ${requestWorkMax} objects`);
  large.received(1, requestBytesMax + 1);
  expect(() => large.spend(1)).toThrow("at most 512 MiB");
  expect(() => new Budget(() => true).spend(1)).toThrow("cancelled");
});
