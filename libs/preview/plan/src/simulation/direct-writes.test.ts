// Proves that a direct write has the outcome of the request that it replaces.
import { type KubeObject, type Pod, resources } from "@keelson/api";
import { must } from "@keelson/base";
import type { ApiClient } from "@keelson/control";
import { expect, test, vi } from "vitest";
import { deployment, manifest, node, service, startMemoryCluster } from "../../testing/mod.ts";
import { withDirectWrites } from "./direct-writes.ts";

const { pods } = resources;
const subresource = "status";
const conditions = [{ type: "Ready", status: "False", reason: "" }];

type Write = (client: ApiClient, pod: Pod) => Promise<unknown>;

const update =
  (status: object, metadata: object = {}): Write =>
  (client, pod) =>
    client.update(
      pods,
      { ...pod, metadata: { ...pod.metadata, ...metadata }, status: { ...pod.status, ...status } },
      { subresource },
    );

const patch =
  (type: "merge" | "strategic", body: object): Write =>
  (client, pod) =>
    client.patch(pods, `default/${pod.metadata.name}`, body, { type, subresource });

const updateSlice =
  (fields: object): Write =>
  async (client) => {
    const listed = await client.list(resources.endpointslices);
    const slice = must(listed.ok ? listed.object.items[0] : undefined, "the slice exists");
    return client.update(resources.endpointslices, { ...slice, ...fields });
  };

const addEndpoint: Write = async (client, pod) => {
  const listed = await client.list(resources.endpointslices);
  const kept = listed.ok ? (listed.object.items[0]?.endpoints ?? []) : [];
  return updateSlice({ endpoints: [...kept, { addresses: ["10.0.0.1"], zone: undefined }] })(client, pod);
};

async function run(write: Write, isDirect: boolean, policies: ReturnType<typeof manifest>[] = []) {
  const { client, server, log, create } = await startMemoryCluster([
    node("a", "east"),
    deployment("web", 1),
    service("web"),
  ]);
  await create(policies);
  const requests = [vi.spyOn(client, "update"), vi.spyOn(client, "patch")];
  const pod = (): KubeObject => must([...log.current(pods).values()][0], "the pod exists");
  const response = await write(isDirect ? withDirectWrites(client, server, log) : client, pod() as Pod);
  const json = JSON.stringify([response, pod()], (key, value) => (key === "managedFields" ? undefined : value));
  return { outcome: JSON.parse(json), requests: requests.reduce((sum, { mock }) => sum + mock.calls.length, 0) };
}

test.each([
  ["an update", update({ conditions, message: undefined }), 0],
  ["an update that changes nothing", update({}), 0],
  ["a merge patch", patch("merge", { status: { conditions, podIP: undefined } }), 0],
  ["a strategic patch", patch("strategic", { status: { conditions } }), 0],
  ["new endpoints", updateSlice({ endpoints: [{ addresses: ["10.0.0.1"] }] }), 0],
  ["a further endpoint", addEndpoint, 0],
  ["no endpoints", updateSlice({ endpoints: [] }), 0],
  ["an invalid endpoint", updateSlice({ endpoints: [{ addresses: ["nowhere"] }] }), 1],
  ["new ports", updateSlice({ ports: [{ port: 1 }] }), 1],
  ["an update of an old version", update({ conditions }, { resourceVersion: "2" }), 1],
  ["an update of a missing pod", update({ conditions }, { name: "gone" }), 1],
  ["a patch of another UID", patch("merge", { metadata: { uid: "other" }, status: { conditions } }), 1],
  ["a patch of metadata too", patch("merge", { metadata: { annotations: { a: "b" } }, status: { conditions } }), 1],
])("%s", async (_name, write, requests) => {
  expect(await run(write, true)).toEqual({ outcome: (await run(write, false)).outcome, requests });
});

test("an admission policy for the status is obeyed", async () => {
  const rule = { apiGroups: [""], apiVersions: ["*"], operations: ["UPDATE"], resources: ["pods/status"] };
  const { outcome } = await run(update({ conditions }), true, [
    manifest("admissionregistration.k8s.io/v1 ValidatingAdmissionPolicy", "frozen", {
      spec: { matchConstraints: { resourceRules: [rule] }, validations: [{ expression: "false" }] },
    }),
    manifest("admissionregistration.k8s.io/v1 ValidatingAdmissionPolicyBinding", "frozen", {
      spec: { policyName: "frozen", validationActions: ["Deny"] },
    }),
  ]);
  expect(outcome[0]).toMatchObject({ ok: false, status: { message: expect.stringContaining("frozen") } });
});
