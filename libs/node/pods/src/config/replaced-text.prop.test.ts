// Tests the value of a variable from a Secret that is not UTF-8.
import { encodeBase64, strictText, utf8 } from "@keelson/base";
import fc from "fast-check";
import { expect, test } from "vitest";
import { environmentOf } from "./environment.ts";
import { replacedText } from "./replaced-text.ts";

test("a variable from a binary Secret has U+FFFD for each invalid byte", () => {
  const secret = { metadata: {}, data: { A: encodeBase64(Uint8Array.of(0x61, 0xe2, 0x82, 0xff, 0xc3, 0xa9)) } };
  const environment = environmentOf({
    pod: { metadata: {} },
    container: { name: "c", envFrom: [{ secretRef: { name: "s" } }] },
    references: { configMap: () => undefined, secret: () => secret },
    services: new Map(),
    allocatable: {},
    hostIps: [],
    podIps: [],
  });
  expect(environment).toEqual({ ok: true, variables: new Map([["A", "a\uFFFD\uFFFD\uFFFDé"]]) });
});

test("valid text is kept, and so is the text around invalid bytes", () => {
  const property = fc.property(
    fc.string({ unit: "binary" }),
    fc.uint8Array({ min: 0x80, maxLength: 4 }),
    (valid, bytes) => {
      const replaced = replacedText(Uint8Array.of(...utf8(valid), ...bytes, 0x2e));
      expect(replaced.startsWith(valid) && replaced.endsWith(".")).toBe(true);
      expect(replaced.slice(valid.length).includes("\uFFFD")).toBe(strictText(bytes) === undefined);
    },
  );
  fc.assert(property, { seed: 1 });
});
