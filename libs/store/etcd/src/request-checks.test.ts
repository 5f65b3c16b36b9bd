// Proves that RangeStream accepts every request whose result is in key order, and names the options that it does not
// support.
import { etcdserverpb } from "@keelson/wire";
import { expect, test } from "vitest";
import { etcdErrors } from "./errors.ts";
import { checkRangeStream } from "./request-checks.ts";

const { RangeRequest, SortOrder, SortTarget } = etcdserverpb;

test.each([
  ["CREATE", "NONE", undefined],
  ["KEY", "ASCEND", undefined],
  ["KEY", "DESCEND", etcdErrors.streamSortOrder],
  ["CREATE", "ASCEND", etcdErrors.streamSortOrder],
] as const)("by %s, %s", (target, order, expected) => {
  const request = { key: new Uint8Array(1), sortTarget: SortTarget[target], sortOrder: SortOrder[order] };
  expect(checkRangeStream(RangeRequest.decode(RangeRequest.encode(request)))).toBe(expected);
});
