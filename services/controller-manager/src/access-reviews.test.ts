// Tests that access reviews are sent once, cached, and repeated after they expire.
import type { CertificateSigningRequest } from "@keelson/api";
import { AppError } from "@keelson/base";
import type { ApiClient } from "@keelson/control";
import { createScope } from "@keelson/process";
import { createVirtualClock, silentTelemetry } from "@keelson/sim";
import { expect, it } from "vitest";
import { AccessReviews } from "./access-reviews.ts";

const request: CertificateSigningRequest = {
  metadata: { name: "r", uid: "R" },
  spec: { request: "", signerName: "a.b/c", username: "system:node:n1", groups: ["system:nodes"] },
};

it("a review is cached, and repeated after it expires", async () => {
  const clock = createVirtualClock(() => new Promise<void>((resolve) => setImmediate(resolve)));
  const scope = createScope("test", { clock, onFailure: (path, error) => expect.fail(`${path}: ${String(error)}`) });
  const asked: unknown[] = [];
  let isAllowed = true;
  let isThere = false;
  const create = (async (_type: unknown, review: { readonly spec: unknown }) => {
    if (!isThere) throw new AppError("api.unreachable", "nobody answers");
    asked.push(review.spec);
    return { ok: true, object: { status: { allowed: isAllowed } } };
  }) as unknown as ApiClient["create"];
  const reads = new AccessReviews({ client: { create }, clock, scope, logger: silentTelemetry.logger });
  const ask = async (): Promise<boolean | undefined> => {
    const answer = reads.mayAsk(request, "selfnodeclient");
    await clock.advance(10);
    return answer;
  };
  expect([await ask(), await ask()]).toEqual([undefined, undefined]);
  isThere = true;
  expect([await ask(), await ask(), await ask()]).toEqual([undefined, true, true]);
  expect(asked).toMatchObject([
    { user: "system:node:n1", resourceAttributes: { verb: "create", subresource: "selfnodeclient" } },
  ]);
  isAllowed = false;
  await clock.advance(10_000);
  expect([await ask(), await ask()]).toEqual([undefined, false]);
  await scope.stop();
});
