// CronJobs scheduled every minute: suspension and concurrency policies.
import assert from "node:assert/strict";
import type { V1CronJob, V1Job } from "@kubernetes/client-node";
import type { Tests } from "../framework/suite.ts";
import type { Trial } from "../framework/trial.ts";
import { collections, endless, namesOf, template } from "../framework/workloads.ts";

const { cronJobs, jobs } = collections;

/** Two scheduled times, plus a margin. */
const TWO_MINUTES_MS = 130_000;

async function start(trial: Trial, spec: object): Promise<void> {
  const pod = { container: endless, spec: { restartPolicy: "OnFailure" } };
  const jobTemplate = { spec: { template: template(trial, pod) } };
  await trial.create(cronJobs, {
    metadata: { name: "often" },
    spec: { schedule: "*/1 * * * ?", jobTemplate, ...spec },
  });
}

async function activeJobs(trial: Trial): Promise<readonly string[]> {
  const { status } = await trial.read<V1CronJob>(`${cronJobs}/often`);
  return (status?.active ?? []).map(({ name }) => name as string);
}

async function jobNames(trial: Trial): Promise<readonly string[]> {
  return namesOf((await trial.read<{ items: V1Job[] }>(jobs)).items);
}

function firstJob(trial: Trial): Promise<string> {
  return trial.eventually("the first job", async () => (await activeJobs(trial))[0]);
}

/** Checks that the Jobs are unchanged after the next two scheduled times. */
async function staysSo(trial: Trial, expected: readonly string[]): Promise<void> {
  const end = performance.now() + TWO_MINUTES_MS;
  const isOver = async (): Promise<boolean> => {
    assert.deepEqual(await jobNames(trial), expected);
    return performance.now() > end;
  };
  await trial.eventually("two minutes to pass", isOver, 2 * TWO_MINUTES_MS);
}

export const tests: Tests = {
  "CronJob should schedule multiple jobs concurrently": async (trial) => {
    await start(trial, { concurrencyPolicy: "Allow" });
    await trial.eventually("two jobs at once", async () => (await activeJobs(trial)).length >= 2);
    assert.ok((await jobNames(trial)).length >= 2);
  },

  "CronJob should replace jobs when ReplaceConcurrent": async (trial) => {
    await start(trial, { concurrencyPolicy: "Replace" });
    const first = await firstJob(trial);
    await trial.eventually("another job in its place", async () => {
      const active = await activeJobs(trial);
      assert.ok(active.length <= 1);
      return active.length === 1 && !active.includes(first);
    });
    await trial.eventually("the first to be gone", async () => !(await jobNames(trial)).includes(first));
  },

  "CronJob should not schedule new jobs when ForbidConcurrent [Slow]": async (trial) => {
    await start(trial, { concurrencyPolicy: "Forbid" });
    await staysSo(trial, [await firstJob(trial)]);
    assert.equal((await activeJobs(trial)).length, 1);
  },

  "CronJob should not schedule jobs when suspended [Slow]": async (trial) => {
    await start(trial, { suspend: true });
    await staysSo(trial, []);
    assert.deepEqual(await activeJobs(trial), []);
  },
};
