// Proves that a header which is put together by hand has the bytes of the generated encoder.
import { etcdserverpb } from "@keelson/wire";
import { expect, test } from "vitest";
import { ResponseHeaders } from "./response-header.ts";

const numbers = [0, 1, 127, 128, 2 ** 31, Number.MAX_SAFE_INTEGER];

test.each(numbers)("in term %i", (raftTerm) => {
  const ids = { clusterId: 2n ** 64n - 1n, memberId: 7n };
  const headers = new ResponseHeaders({ ...ids, revision: () => 1, term: () => raftTerm });
  for (const revision of numbers)
    expect(headers.at(revision)).toEqual(etcdserverpb.ResponseHeader.encode({ ...ids, revision, raftTerm }));
});
