// People are told of an unreachable node until it answers again, and of one that flaps for as long as it is avoided.
import type { Node } from "@keelson/api";
import { createPrng } from "@keelson/base";
import type { EventRecorder, Informer } from "@keelson/control";
import { type ReportedNode, roundMs } from "@keelson/reachability";
import { createVirtualClock, silentTelemetry } from "@keelson/sim";
import { expect, test } from "vitest";
import { ReportFeed } from "./report-feed.ts";
import { Verdicts } from "./verdicts.ts";

const node: Node = { metadata: { name: "b" }, status: { conditions: [{ type: "Ready", status: "True" }] } };

test("a node in its hold-down is avoided but not announced, unless it briefly falls silent again", async () => {
  const clock = createVirtualClock(() => new Promise((resolve) => setImmediate(resolve)));
  let reported: readonly ReportedNode[] = [];
  const verdicts = new Verdicts({
    clock,
    prng: createPrng(1),
    telemetry: silentTelemetry,
    recorder: { record: () => undefined } as unknown as EventRecorder,
    nodes: { size: 1, list: () => [node], get: () => node } as unknown as Informer<Node>,
    nodeName: "a",
    feed: new ReportFeed(clock, "run"),
    onChange: (nodes) => (reported = nodes),
  });
  verdicts.update(new Map([["b", "unreachable"]]));
  await clock.advance(1_000);
  const announcedAfter = (silentRounds: number): boolean | undefined => {
    verdicts.update(new Map(), new Map([["b", silentRounds * roundMs]]));
    return reported[0]?.isAnnounced;
  };
  expect([5, 0, 1, 0, 2, 0].map(announcedAfter)).toEqual([true, false, false, false, true, true]);
  // A long silence is a new outage, which ends with the next answer.
  expect([19, 0, 20, 0].map(announcedAfter)).toEqual([true, true, true, false]);
  expect(reported).toMatchObject([{ name: "b", verdict: "unreachable" }]);
});
