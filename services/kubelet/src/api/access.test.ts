// Tests the kubelet API's authentication and authorization, for anonymous callers and for tokens.
import type { SubjectAccessReview, TokenReview } from "@keelson/api";
import type { HttpRequest } from "@keelson/ports";
import type { ApiClient } from "@keelson/control";
import { createVirtualClock } from "@keelson/sim";
import { expect, test } from "vitest";
import { accessDeniedTtlMs } from "../limits.ts";
import { KubeletAccess } from "./access.ts";

const clock = createVirtualClock(() => Promise.resolve());

/** An API server where `reader` may get the metrics and pods of nodes, and nobody else may do anything. */
function createApi() {
  const asked: string[] = [];
  const create = (type: { readonly kind: string }, review: TokenReview & SubjectAccessReview) => {
    asked.push(type.kind);
    const { token = "", user, resourceAttributes } = review.spec;
    const isOwner = token.startsWith("of-");
    const status =
      type.kind === "TokenReview"
        ? { authenticated: isOwner, ...(isOwner ? { user: { username: token.slice(3), groups: ["staff"] } } : {}) }
        : { allowed: user === "reader" && ["metrics", "pods"].includes(resourceAttributes?.subresource ?? "") };
    return Promise.resolve({ ok: true, object: { ...review, status } });
  };
  return { asked, client: { create } as unknown as ApiClient };
}

function request(path: string, more: Partial<HttpRequest> = {}): HttpRequest {
  return { method: "GET", path, headers: {}, ...more } as HttpRequest;
}
const withToken = (path: string, token: string) => request(path, { headers: { authorization: `Bearer ${token}` } });

test("callers are known, and do what they may", async () => {
  const { client } = createApi();
  const access = new KubeletAccess({ client, clock, nodeName: "n" });
  const admin = { commonName: "a", organizations: ["system:masters"] };
  expect(await access.authorize(request("/pods"))).toEqual({ kind: "unknown" });
  expect(await access.authorize(withToken("/pods", "invented"))).toEqual({ kind: "unknown" });
  expect(await access.authorize(request("/exec/a/b/c", { clientCertificate: admin }))).toEqual({ kind: "allowed" });
  expect(await access.authorize(withToken("/metrics/resource", "of-reader"))).toEqual({ kind: "allowed" });
  expect(await access.authorize({ ...withToken("/exec/a/b/c", "of-reader"), method: "POST" })).toEqual({
    kind: "forbidden",
    message: "Forbidden (user=reader, verb=create, resource=nodes, subresource=proxy)",
  });
});

test("answers are kept for a moment, not for ever", async () => {
  const { asked, client } = createApi();
  const access = new KubeletAccess({ client, clock, nodeName: "n" });
  await access.authorize(withToken("/pods", "invented"));
  await access.authorize(withToken("/pods", "invented"));
  expect(asked).toEqual(["TokenReview"]);
  await clock.advance(accessDeniedTtlMs);
  await access.authorize(withToken("/pods", "invented"));
  expect(asked).toEqual(["TokenReview", "TokenReview"]);
});

test("nodes/pods lists the pods, and allows nothing that needs nodes/proxy", async () => {
  const access = new KubeletAccess({ client: createApi().client, clock, nodeName: "n" });
  expect(await access.authorize(withToken("/pods", "of-reader"))).toEqual({ kind: "allowed" });
  expect(await access.authorize(withToken("/pods", "of-other"))).toMatchObject({ kind: "forbidden" });
  expect(await access.authorize(withToken("/exec/pods/b/c", "of-reader"))).toMatchObject({ kind: "forbidden" });
});

test.each([
  ["/checkpoint/a/b/c", "checkpoint"],
  ["/%63heckpoint/a/b/c", "checkpoint"],
  ["/logs/syslog", "log"],
  ["/statusz", "statusz"],
  ["/flagz", "configz"],
  ["/constructor", "proxy"],
])("%s needs nodes/%s", async (path, subresource) => {
  const access = new KubeletAccess({ client: createApi().client, clock, nodeName: "n" });
  expect(await access.authorize(withToken(path, "of-reader"))).toMatchObject({
    message: expect.stringContaining(`subresource=${subresource})`) as string,
  });
});
