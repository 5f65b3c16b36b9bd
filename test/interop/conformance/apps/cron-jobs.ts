// CronJobs scheduled every minute: suspension and concurrency policies.
import assert from "node:assert/strict";
import type { V1CronJob, V1Job } from "@kubernetes/client-node";
import type { Tests } from "../framework/suite.ts";
import type { TestContext } from "../framework/test-context.ts";
import { collections, endless, namesOf, template } from "../framework/workloads.ts";

const { cronJobs, jobs } = collections;

/** Two scheduled times, plus a margin. */
const TWO_MINUTES_MS = 130_000;

async function start(context: TestContext, spec: object): Promise<void> {
  const pod = { container: endless, spec: { restartPolicy: "OnFailure" } };
  const jobTemplate = { spec: { template: template(context, pod) } };
  await context.create(cronJobs, {
    metadata: { name: "often" },
    spec: { schedule: "*/1 * * * ?", jobTemplate, ...spec },
  });
}

async function activeJobs(context: TestContext): Promise<readonly string[]> {
  const { status } = await context.read<V1CronJob>(`${cronJobs}/often`);
  return (status?.active ?? []).map(({ name }) => name as string);
}

async function jobNames(context: TestContext): Promise<readonly string[]> {
  return namesOf((await context.read<{ items: V1Job[] }>(jobs)).items);
}

function firstJob(context: TestContext): Promise<string> {
  return context.eventually("the first job", async () => (await activeJobs(context))[0]);
}

/** Checks that the Jobs are unchanged after the next two scheduled times. */
async function staysSo(context: TestContext, expected: readonly string[]): Promise<void> {
  const end = performance.now() + TWO_MINUTES_MS;
  const isOver = async (): Promise<boolean> => {
    assert.deepEqual(await jobNames(context), expected);
    return performance.now() > end;
  };
  await context.eventually("two minutes to pass", isOver, 2 * TWO_MINUTES_MS);
}

export const tests: Tests = {
  "CronJob should schedule multiple jobs concurrently": async (context) => {
    await start(context, { concurrencyPolicy: "Allow" });
    await context.eventually("two jobs at once", async () => (await activeJobs(context)).length >= 2);
    assert.ok((await jobNames(context)).length >= 2);
  },

  "CronJob should replace jobs when ReplaceConcurrent": async (context) => {
    await start(context, { concurrencyPolicy: "Replace" });
    const first = await firstJob(context);
    await context.eventually("another job in its place", async () => {
      const active = await activeJobs(context);
      assert.ok(active.length <= 1);
      return active.length === 1 && !active.includes(first);
    });
    await context.eventually("the first to be gone", async () => !(await jobNames(context)).includes(first));
  },

  "CronJob should not schedule new jobs when ForbidConcurrent [Slow]": async (context) => {
    await start(context, { concurrencyPolicy: "Forbid" });
    await staysSo(context, [await firstJob(context)]);
    assert.equal((await activeJobs(context)).length, 1);
  },

  "CronJob should not schedule jobs when suspended [Slow]": async (context) => {
    await start(context, { suspend: true });
    await staysSo(context, []);
    assert.deepEqual(await activeJobs(context), []);
  },
};
