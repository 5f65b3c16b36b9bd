// Proves that a time limit does not run out while the cluster has not answered, and does once it answers or fails.
import { expect, test } from "vitest";
import { ClusterClock } from "./cluster-clock.ts";

test("timers fire only after the cluster's answers, unless they are cancelled", async () => {
  const clock = new ClusterClock();
  const events: string[] = [];
  clock.after(1, () => events.push("first"));
  const cancel = clock.after(1, () => events.push("cancelled"));
  cancel();
  clock.after(300, () => {
    events.push("second");
    clock.stop();
  });
  await clock.run(async () => {
    await new Promise((resolve) => setTimeout(resolve, 20));
    events.push(`answer at ${clock.nowMs}`);
    throw new Error("connection refused");
  });
  expect(events).toEqual(["answer at 0", "first", "answer at 250", "second"]);
});
