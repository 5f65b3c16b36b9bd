// Proves that a Secret's value is found in its metadata in the forms that people write it, and that other metadata stays.
import { expect, test } from "vitest";
import { hideSecretValues } from "./presentation.ts";
import { copiesOfValues } from "./secret-copies.ts";

function secret(value: string, annotations: Record<string, string>, labels: Record<string, string> = {}) {
  return { metadata: { name: "db", namespace: "shop", annotations, labels }, data: { password: btoa(value) } };
}

test.each([
  ["x7", "x7"],
  ["x7", "postgres://app:x7@db"],
  ["x7", btoa("x7")],
  ["swordfish\n", "was swordfish"],
  ["sword/fish#1", `https://app:${encodeURIComponent("sword/fish#1")}@db`],
  ['sword"fish', JSON.stringify({ password: 'sword"fish' })],
  ["swordfish", "73776F726466697368"],
  ["swordfish", `Basic ${btoa("a:swordfish")}`],
  ["swordfish", `Basic ${btoa("ab:swordfish")}`],
  ["swordfish", `Basic ${btoa("abc:swordfish")}`],
  ["1234", "md5:81dc9bdb52d04dc20036dbd8313ed055"],
])("the value %j is found in %j", (value, copy) => {
  expect(copiesOfValues(secret(value, { copy, "meta.helm.sh/release-name": "store" }, { copy }))).toEqual([
    ["metadata", "annotations", "copy"],
    ["metadata", "labels", "copy"],
  ]);
});

test.each([
  ["a", "managed by Helm"],
  ["", "anything"],
  ["shop", "shop"],
  ["swordfish", "0b5e7a52-6f0c-4c3e-9d51-3f6a1c2b7e90"],
])("the value %j is not taken to be in %j", (value, note) => {
  expect(copiesOfValues(secret(value, { note }))).toEqual([]);
});

test("a change hides the earlier value in an annotation that still has it", () => {
  const hidden = hideSecretValues({
    before: secret("swordfish", { note: "swordfish" }),
    after: secret("marlin", { note: "swordfish" }),
  });
  expect(JSON.stringify(hidden)).not.toContain("swordfish");
});

test.each(["old-password", "example.com/previousToken", "db_password_old"])(
  "the annotation %j counts by its name",
  (name) => {
    expect(copiesOfValues(secret("marlin", { [name]: "swordfish" }))).toEqual([["metadata", "annotations", name]]);
  },
);
