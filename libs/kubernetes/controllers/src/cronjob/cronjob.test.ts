// Tests how a CronJob handles missed start times.
import type { CronJob, Plan } from "@keelson/api";
import { expect, it } from "vitest";
import { contextAt, noon, tableView } from "../../test/table-view.ts";
import { cronJobController } from "./controller.ts";

const planAfter = (missedMinutes: number, spec: object = {}, context = contextAt()): Plan => {
  const cron: CronJob = {
    apiVersion: "batch/v1",
    kind: "CronJob",
    metadata: {
      name: "c",
      namespace: "a",
      uid: "C",
      creationTimestamp: new Date(noon - missedMinutes * 60_000).toISOString(),
    },
    spec: { schedule: "* * * * *", jobTemplate: {}, ...spec },
  };
  return cronJobController.plan(tableView([cron], { indexes: cronJobController.indexes ?? [] }), "a/c", context);
};

it("only the latest of many missed starts is made up for, and an event tells of more than a hundred", () => {
  expect(planAfter(100).events).toEqual([]);
  const many = planAfter(101);
  expect(many.steps.flat().filter(({ verb }) => verb === "create")).toHaveLength(1);
  const message = "too many missed start times. Set or decrease .spec.startingDeadlineSeconds or check clock skew";
  expect(many.events).toMatchObject([{ type: "Warning", reason: "TooManyMissedTimes", message }]);
  expect(planAfter(500, { startingDeadlineSeconds: 200 }).events).toEqual([]);
});

it.each([{ schedule: "0 5 * * *" }, { schedule: "0 23 * * *", timeZone: "Etc/GMT+6" }])(
  "a change to %j starts no Job for a time before the change",
  (spec) => {
    const before = planAfter(600, { schedule: "0 23 * * *" });
    const changed = planAfter(600, spec, contextAt(noon, { memory: before.memory }));
    const later = (ms: number): Plan => planAfter(600, spec, contextAt(noon + ms, { memory: changed.memory }));
    expect([changed.steps, later(60_000).steps]).toEqual([[], []]);
    expect(later(17 * 3_600_000).steps[0]).toMatchObject([{ verb: "create" }]);
  },
);

it("a CronJob that is resumed makes up for a time of the schedule that it got while suspended", () => {
  const before = planAfter(600, { schedule: "0 23 * * *" });
  const { memory } = planAfter(
    600,
    { schedule: "0 5 * * *", suspend: true },
    contextAt(noon, { memory: before.memory }),
  );
  expect(planAfter(600, { schedule: "0 5 * * *" }, contextAt(noon, { memory })).steps[0]).toMatchObject([
    { verb: "create" },
  ]);
});
