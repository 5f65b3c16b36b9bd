// Tests that a plan receives the results of its live reads, including errors and timeouts, and that reads are bounded.
import type { ApiAnswer, Plan } from "@keelson/api";
import { AppError } from "@keelson/base";
import { expect, it } from "vitest";
import type { ApiOutcome } from "../client/contract.ts";
import { withLiveReads } from "./live-reads.ts";

const read = async (path: string): Promise<ApiOutcome<unknown>> => {
  if (path === "/down") throw new AppError("api.unreachable", "nobody answers");
  if (path === "/secret") return { ok: false, status: { code: 403, reason: "Forbidden", message: "no" } };
  return { ok: true, object: `answer of ${path}` };
};
const asking = (...asks: readonly string[]): Plan => ({ steps: [], asks, why: "" });

it("answers what each plan asks, and keeps the answers for the next", async () => {
  const seen: ReadonlyMap<string, ApiAnswer>[] = [];
  const plan = await withLiveReads({ read }, asking("/a", "/secret", "/down"), (answers) => {
    seen.push(new Map(answers));
    return answers.has("/b") ? { steps: [], why: "decided" } : asking("/a", "/b");
  });
  expect(plan.why).toBe("decided");
  expect(seen.map((answers) => [...answers.keys()])).toEqual([
    ["/a", "/secret", "/down"],
    ["/a", "/secret", "/down", "/b"],
  ]);
  expect(seen[0]?.get("/secret")).toEqual({ ok: false, code: 403, message: "no" });
  expect(seen[0]?.get("/down")).toEqual({ ok: false, code: 0, message: "nobody answers" });
});

it("does nothing for a plan that never stops asking", async () => {
  let asked = 0;
  const plan = await withLiveReads({ read }, asking("/0"), () => asking(`/${++asked}`));
  expect(asked).toBe(8);
  expect(plan).toMatchObject({ steps: [], why: "the plan requested too many API reads" });
});
