// Runs tests in parallel, each in its own namespace, and reports each result.
import { randomBytes } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import type { V1Node } from "@kubernetes/client-node";
import type { Api } from "./api.ts";
import type { ListedTest, TestBody } from "./suite.ts";
import { createTestContext, type Setting } from "./test-context.ts";

export type Outcome = {
  readonly test: ListedTest;
  readonly seconds: number;
  /** Undefined: it passed. */
  readonly failure: string | undefined;
};

export type Chosen = { readonly test: ListedTest; readonly body: TestBody };

const TEST_LIMIT_MS = 15 * 60_000;

/** `report` is called as each test ends. Tests marked [Serial] run last, one at a time. */
export async function runTests(
  chosen: readonly Chosen[],
  setting: Setting,
  options: { readonly parallel: number; readonly report: (outcome: Outcome) => void },
): Promise<readonly Outcome[]> {
  const outcomes: Outcome[] = [];
  const isSerial = ({ test }: Chosen): boolean => test.name.includes("[Serial]");
  const work = async (queue: Chosen[]): Promise<void> => {
    for (let next = queue.shift(); next !== undefined; next = queue.shift()) {
      const outcome = await runOne(next, setting);
      outcomes.push(outcome);
      options.report(outcome);
    }
  };
  const together = chosen.filter((each) => !isSerial(each));
  await Promise.all(Array.from({ length: options.parallel }, () => work(together)));
  await work(chosen.filter(isSerial));
  return outcomes;
}

async function runOne({ test, body }: Chosen, setting: Setting): Promise<Outcome> {
  const namespace = `conformance-${randomBytes(4).toString("hex")}`;
  const started = performance.now();
  const endings: (() => Promise<void>)[] = [];
  let failure: string | undefined;
  try {
    await setting.api.call("POST", "/api/v1/namespaces", { metadata: { name: namespace } });
    await Promise.race([body(createTestContext(setting, namespace, (action) => endings.unshift(action))), tooLong()]);
  } catch (error) {
    failure = error instanceof Error ? error.message : String(error);
  }
  for (const end of endings) await end().catch(() => undefined);
  // Deleting the namespace cleans up; the next test does not wait for that.
  await setting.api.call("DELETE", `/api/v1/namespaces/${namespace}`).catch(() => undefined);
  return { test, seconds: (performance.now() - started) / 1000, failure };
}

async function tooLong(): Promise<never> {
  await sleep(TEST_LIMIT_MS, undefined, { ref: false });
  throw new Error(`timed out after ${TEST_LIMIT_MS / 60_000} minutes`);
}

/** The nodes that pods can be bound to. */
export async function readNodes(api: Api): Promise<readonly V1Node[]> {
  const { items } = await api.call<{ readonly items: readonly V1Node[] }>("GET", "/api/v1/nodes");
  return items.filter(({ spec }) => spec?.unschedulable !== true);
}
