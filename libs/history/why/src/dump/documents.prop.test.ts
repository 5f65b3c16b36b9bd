// Proves that documents come back as they were written.
import { objectAt } from "@keelson/api";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { stringify } from "yaml";
import { documentsIn, splitLogs } from "./documents.ts";

const runs = { seed: 1, numRuns: 100 };
const text = fc
  .array(fc.constantFrom("a", "\n", "- ", "}", "{", "---", "items:", '"', "\\", ",", "]", "é…"))
  .map((parts) => parts.join(""));
const list = fc.record({ items: fc.array(fc.record({ data: text }), { maxLength: 3 }), kind: fc.constant("List") });

test("lists and the logs between them are told apart, whatever their texts", async () => {
  await fc.assert(
    fc.property(fc.array(list, { minLength: 1, maxLength: 3 }), text, fc.boolean(), (lists, log, isJson) => {
      const marked = ["START", "END"].map((word) => `==== ${word} logs for container c of pod n/p ====\n`).join(log);
      const written = lists.map((one) =>
        isJson ? `${JSON.stringify(one, null, 2)}\n` : `---\n${stringify(one, { indentSeq: false })}`,
      );
      const { logs, rest } = splitLogs(Buffer.from(written.join(marked)).toString("latin1"));
      const documents = rest.flatMap((one) => [...documentsIn(one)]).filter(({ value }) => value !== null);
      const whole = documents.map(({ value, items }) => ({ ...objectAt(value), ...(items && { items: [...items] }) }));
      expect(whole).toEqual(lists);
      expect(logs.map((one) => one.text)).toEqual(lists.slice(1).map(() => Buffer.from(`\n${log}`).toString("latin1")));
    }),
    runs,
  );
});
