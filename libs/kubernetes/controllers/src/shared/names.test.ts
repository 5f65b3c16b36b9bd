// A template's hash is in the names of stored ReplicaSets and ControllerRevisions, so it must never change.
import { expect, test } from "vitest";
import { templateHash } from "./names.ts";

test("a template has the hash that earlier releases gave it", () => {
  const template = { metadata: { labels: { app: "café" } } };
  expect(templateHash(template, undefined)).toBe("5d5b8c6b58");
  expect(templateHash(template, 1)).toBe("666555974b");
});
