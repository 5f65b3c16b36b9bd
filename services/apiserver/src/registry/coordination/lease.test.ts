// Tests which pod is recorded as a Lease's holder, and that a pod which has ended writes nothing, however late.
import { createVirtualClock } from "@keelson/sim";
import { expect, test } from "vitest";
import { createTestServer } from "../../testing/test-server.ts";

const leases = "/apis/coordination.k8s.io/v1/namespaces/default/leases";
const pods = "/api/v1/namespaces/default/pods";
const merge = { "content-type": "application/merge-patch+json" };

async function startOperator() {
  const api = await createTestServer(
    createVirtualClock(() => Promise.resolve()),
    ["--authorization-mode=AlwaysAllow"],
  );
  const post = async (path: string, body: unknown) => (await api.send({ method: "POST", path, body })).json();
  await post("/api/v1/namespaces/default/serviceaccounts", { metadata: { name: "operator" } });
  const spec = { serviceAccountName: "operator", nodeName: "a", containers: [{ name: "main", image: "operator" }] };
  const { metadata } = (await post(pods, { metadata: { name: "operator-0" }, spec })) as { metadata: { uid: string } };
  const request = { spec: { boundObjectRef: { apiVersion: "v1", kind: "Pod", name: "operator-0" } } };
  const issued = await post("/api/v1/namespaces/default/serviceaccounts/operator/token", request);
  const authorization = `Bearer ${(issued["status"] as { token: string }).token}`;
  await post(leases, { metadata: { name: "leader" } });
  const patch = (body: unknown, isPod: boolean) => {
    const client = isPod ? { user: null, headers: { ...merge, authorization } } : { headers: merge };
    return api.send({ method: "PATCH", path: `${leases}/leader`, body, ...client });
  };
  const holderAfter = async (body: unknown, isPod = true): Promise<string | undefined> => {
    const answer = await patch(body, isPod);
    expect(answer.code, answer.text()).toBe(200);
    const { annotations } = answer.json()["metadata"] as { annotations?: Record<string, string> };
    return annotations?.["keelson.dev/holder-pod"]?.replace(metadata.uid, "UID");
  };
  return { api, patch, holderAfter };
}

const held = (holderIdentity: string, second: number) => ({
  spec: { holderIdentity, renewTime: `2026-01-01T00:00:0${second}.000000Z` },
});

test("a pod holds a Lease that it takes under its own name, or renews", async () => {
  const { holderAfter } = await startOperator();
  expect(await holderAfter(held("operator-0_1f", 0))).toBe("default/operator-0/UID/operator-0_1f");
  expect(await holderAfter({ metadata: { labels: { a: "b" } } }, false)).toBeDefined();
  expect(await holderAfter(held("1f", 1))).toBeUndefined();
  expect(await holderAfter(held("1f", 2))).toBe("default/operator-0/UID/1f");
  expect(await holderAfter(held("1f", 3), false)).toBeUndefined();
  const forged = { metadata: { annotations: { "keelson.dev/holder-pod": "default/other/1/1f" } } };
  expect(await holderAfter(forged, false)).toBeUndefined();
});

test.for([
  [
    "failed",
    { method: "PATCH", path: `${pods}/operator-0/status`, headers: merge, body: { status: { phase: "Failed" } } },
  ],
  ["been deleted", { method: "DELETE", path: `${pods}/operator-0?gracePeriodSeconds=0` }],
] as const)("a pod that has %s cannot write, even through a server that does not know yet", async ([, end]) => {
  const { api, patch } = await startOperator();
  api.lag();
  await api.send({
    method: "PATCH",
    path: `${pods}/operator-0`,
    headers: merge,
    body: { metadata: { labels: { a: "b" } } },
  });
  expect((await patch(held("operator-0", 0), true)).code).toBe(200);
  expect((await api.send(end)).code).toBe(200);
  const late = await patch(held("operator-0", 1), true);
  expect(late.json()).toMatchObject({ code: 409, message: expect.stringContaining("its pod has ended") });
});
