// Proves that no request can crash a member. An entry that throws on apply would crash every member, again after each
// restart. These are the requests at the limits of validation.
import type { Init } from "@keelson/base";
import type { storepb } from "@keelson/wire";
import { expect, test } from "vitest";
import { errorOf, Harness, key } from "./harness.ts";

const longest = 64 * 1024;
const long = (bytes: number, value = 0x61): Uint8Array => new Uint8Array(bytes).fill(value);
const toTheEnd = { requestDeleteRange: { key: key("a"), rangeEnd: key("\0") } };
const notFound = "etcdserver: key not found";
const tooLarge = "etcdserver: request is too large";

test.each<[string, Init<storepb.Proposal>, string]>([
  ["the longest key", { put: { key: long(longest) } }, ""],
  ["the longest key, all zeros", { put: { key: long(longest, 0) } }, ""],
  ["the longest key with a lease", { put: { key: long(longest), lease: 1n } }, ""],
  ["a long name of a user", { auth: { userAdd: { name: "u".repeat(1_895), noPassword: true } } }, ""],
  ["a name of a user that is too long", { auth: { userAdd: { name: "ü".repeat(948), noPassword: true } } }, tooLarge],
  ["a long name of a role", { auth: { roleAdd: { name: "r".repeat(1_895) } } }, ""],
  ["a name of a role that is too long", { auth: { roleAdd: { name: "r".repeat(1_896) } } }, tooLarge],
  ["an alarm of no kind", { alarm: { action: 1, memberID: 1n, alarm: 300 } }, ""],
  ["an alarm of a negative kind", { alarm: { action: 1, memberID: 1n, alarm: -1 } }, ""],
  [
    "a value kept of a key that the same transaction deletes",
    { txn: { success: [toTheEnd, { requestPut: { key: key("a"), ignoreValue: true } }] } },
    notFound,
  ],
  [
    "a lease kept of a key that a transaction within deletes",
    {
      txn: { success: [{ requestTxn: { success: [toTheEnd] } }, { requestPut: { key: key("b"), ignoreLease: true } }] },
    },
    notFound,
  ],
  [
    "a value kept before the key is deleted",
    { txn: { success: [{ requestPut: { key: key("a"), ignoreValue: true } }, toTheEnd] } },
    "",
  ],
])("%s", (_what, proposal, refusal) => {
  const harness = new Harness();
  harness.apply({ leaseGrant: { ID: 1n, TTL: 60 } });
  harness.put("a");
  harness.put("b");
  expect(errorOf(harness.apply(proposal))).toBe(refusal);
  // Once more, over what it left, and gone.
  harness.apply(proposal);
  harness.apply({ deleteRange: { key: key("\0"), rangeEnd: key("\0") } });
  expect(errorOf(harness.put("a"))).toBe("");
  while (harness.state.sweep(100));
  expect(harness.range({ key: key("\0"), rangeEnd: key("\0") }).keys).toEqual(["a"]);
});
