// Proves which messages share a frame, and that a repeated acknowledgement is delayed or replaced, but never lost.
import type { Clock } from "@keelson/ports";
import { expect, test } from "vitest";
import type { MemberId } from "./member.ts";
import { Outbox, type OutboxOptions } from "./outbox.ts";

const [self, leader] = [1n as MemberId, 2n as MemberId];

function setUp() {
  const timers = new Set<() => void>();
  const frames: string[] = [];
  const after: Clock["after"] = (_, callback) => (timers.add(callback), { cancel: () => void timers.delete(callback) });
  const clock: Clock = { after, monoMs: () => 0, wallMs: () => 0, soon: () => undefined };
  const send: OutboxOptions["send"] = (_, messages) => {
    const names = messages.map((one) =>
      one.kind === "raft" && "index" in one.message ? `${one.message.term}/${one.message.index}` : one.kind,
    );
    frames.push(names.join(" "));
  };
  const outbox = new Outbox({ clock, send, isQuorumWith: () => false, acceptsBatches: () => false });
  const ack = (term: number, index: number): void => {
    outbox.addRaft([{ type: "append-accepted", from: self, to: leader, term, index }]);
    outbox.flush();
  };
  const passTime = (): void => {
    for (const fire of timers) if (timers.delete(fire)) fire();
  };
  return { outbox, frames, ack, passTime };
}

test("what is added for one peer before a flush is one frame", () => {
  const { outbox, frames, ack } = setUp();
  outbox.add(leader, { kind: "proposal-answers", bootId: 1n, term: 1, answers: [] });
  ack(1, 5);
  expect(frames).toEqual(["proposal-answers 1/5"]);
});

test("a repeated acknowledgement is sent late, unless a newer one replaces it", () => {
  const { frames, ack, passTime } = setUp();
  for (const index of [5, 5, 6]) ack(1, index);
  passTime();
  ack(1, 6);
  expect(frames).toEqual(["1/5", "1/6"]);
  passTime();
  ack(2, 6);
  expect(frames).toEqual(["1/5", "1/6", "1/6", "2/6"]);
});
