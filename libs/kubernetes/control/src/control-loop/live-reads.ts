// Performs the live API reads that a plan requests, then plans again with the results. Results are not cached for later
// reconciles.
import { idlePlan, type ApiAnswer, type Plan } from "@keelson/api";
import { AppError } from "@keelson/base";
import type { ApiClient } from "../client/contract.ts";
import { liveReadRoundsMax, liveReadsMax } from "./limits.ts";

/** Returns the first plan that requests no further reads. `decide` is called with all results so far. */
export async function withLiveReads(
  client: Pick<ApiClient, "read">,
  first: Plan,
  decide: (answers: ReadonlyMap<string, ApiAnswer>) => Plan,
): Promise<Plan> {
  const answers = new Map<string, ApiAnswer>();
  let plan = first;
  for (let round = 0; round < liveReadRoundsMax; round++) {
    const asks = [...new Set(plan.asks ?? [])].filter((path) => !answers.has(path)).slice(0, liveReadsMax);
    if (asks.length === 0) return plan;
    const read = await Promise.all(asks.map((path) => ask(client, path)));
    for (const [at, path] of asks.entries()) answers.set(path, read[at] as ApiAnswer);
    plan = decide(answers);
  }
  return (plan.asks ?? []).length === 0 ? plan : idlePlan("the plan requested too many API reads");
}

async function ask(client: Pick<ApiClient, "read">, path: string): Promise<ApiAnswer> {
  try {
    const answer = await client.read(path);
    return answer.ok ? answer : { ok: false, code: answer.status.code, message: answer.status.message };
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    return { ok: false, code: 0, message: error.message };
  }
}
