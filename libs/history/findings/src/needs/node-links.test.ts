// A node that other nodes cannot reach is a finding for as long as their Events say so, and no longer.
import { expect, test } from "vitest";
import { type Case, rootsOf } from "../../testing/cases.ts";
import { ago, condition, node, object } from "../../testing/objects.ts";

const event = (observer: string, reason: string, seconds: number) =>
  object("Event", `default/n2.${observer}${reason}`, {
    reason,
    message: `Node ${observer} cannot reach this node`,
    lastTimestamp: ago(seconds),
    involvedObject: { name: "n2", uid: "n2" },
  });
const lost = event("n1", "NodeUnreachable", 20);

test.for<Case>([
  ["one observer", [lost], "NodeUnreachable node/n2 looks ready, but cannot be reached from n1"],
  ["an observer that has it back", [lost, event("n1", "NodeReachable", 10)]],
  [
    "one of two that has it back, and one that has lost it again",
    [
      node("n3"),
      lost,
      event("n1", "NodeReachable", 30),
      event("n3", "NodeUnreachable", 20),
      event("n3", "NodeReachable", 5),
    ],
    "NodeUnreachable node/n2 looks ready, but cannot be reached from n1",
  ],
  ["an Event that is no longer repeated", [event("n1", "NodeUnreachable", 900)]],
  ["an observer that was deleted", [event("n3", "NodeUnreachable", 20)]],
  [
    "an observer that has been down since",
    [lost, node("n1", { status: condition("Ready", "True", { lastTransitionTime: ago(5) }) })],
  ],
])("%s", ([, parts, ...roots]) => {
  expect(rootsOf(parts)).toEqual(roots);
});
