// Proves that a member updates its peer URLs only when its flags changed, and that two machines with swapped addresses
// do not deadlock.
import { AppError } from "@keelson/base";
import { expect, test } from "vitest";
import type { Member } from "./member.ts";
import { applyMemberChange, memberChangeProblem } from "./membership.ts";
import { OwnEntry } from "./own-entry.ts";

const url = (host: string): string => `https://${host}:2380`;
const entry = (id: bigint, host: string): Member => ({
  id,
  name: `m${id}`,
  peerUrls: [url(host)],
  clientUrls: [],
  isLearner: false,
});

function start(id: bigint, host: string, publishedUrls?: readonly string[]) {
  const kept: (readonly string[])[] = [];
  const peerRecords = { publishedUrls, savePublishedUrls: async (urls: readonly string[]) => void kept.push(urls) };
  const self = { name: `m${id}`, peerUrls: [url(host)], clientUrls: [], tellsPeerUrls: true };
  const own = new OwnEntry({ config: { memberId: id, self }, peerRecords, onFatal: () => undefined });
  return { own, kept };
}

test("new flags count more than the entry, once", () => {
  const { own, kept } = start(1n, "new", [url("old")]);
  expect(own.next(entry(1n, "old"))).toMatchObject({ kind: "update", id: 1n, peerUrls: [url("new")] });
  expect(own.next(entry(1n, "new"))).toBeUndefined();
  expect(kept).toEqual([[url("new")]]);
  expect(own.next(entry(1n, "changed by somebody"))).toBeUndefined();
});

test("flags that stayed as they were do not undo a change of the entry", () => {
  const { own } = start(1n, "old", [url("old")]);
  expect(own.next(entry(1n, "new"))).toBeUndefined();
});

test("machines that swapped their addresses are both listed where they are", () => {
  let members: readonly Member[] = [entry(1n, "a"), entry(2n, "b"), entry(3n, "c")];
  const moved = [start(1n, "b").own, start(2n, "c").own, start(3n, "a").own];
  for (let round = 0; round < 4; round++) {
    for (const [index, own] of moved.entries()) {
      const change = own.next(members[index] as Member);
      if (change === undefined) continue;
      const refusal = memberChangeProblem(members, change);
      own.proposed(refusal === undefined ? undefined : new AppError("raft.refused", refusal, { details: { refusal } }));
      members = applyMemberChange(members, change);
    }
  }
  expect(members.map(({ peerUrls }) => peerUrls.join())).toEqual([url("b"), url("c"), url("a")]);
});
