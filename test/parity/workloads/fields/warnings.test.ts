// The API server names each field without an effect in a warning or a rejection, on creation and when a later write sets it.
import { createVirtualClock } from "@keelson/sim";
import { beforeAll, expect, test } from "vitest";
import { createTestServer, type TestServer } from "../../../../services/apiserver/src/testing/test-server.ts";
import { type Field, listFields } from "./field-list.ts";
import { samplePodSpec, sampleSpec } from "./samples.ts";

const pods = "/api/v1/namespaces/default/pods";
const deployments = "/apis/apps/v1/namespaces/default/deployments";
const collections: Readonly<Record<string, string>> = {
  "core.v1.Pod": pods,
  "core.v1.Service": "/api/v1/namespaces/default/services",
  "networking.v1.Ingress": "/apis/networking.k8s.io/v1/namespaces/default/ingresses",
  "batch.v1.Job": "/apis/batch/v1/namespaces/default/jobs",
};
const merge = { "content-type": "application/merge-patch+json" };
let server: TestServer;

beforeAll(async () => {
  const clock = createVirtualClock(() => new Promise<void>((resolve) => setImmediate(resolve)));
  server = await createTestServer(clock, ["--disable-admission-plugins=ServiceAccount"]);
  const created = await server.send({
    method: "POST",
    path: pods,
    body: { metadata: { name: "p" }, spec: samplePodSpec },
  });
  if (created.code !== 201) throw new Error(created.text());
});

function write(field: Field): ReturnType<TestServer["send"]> {
  const spec = sampleSpec(field);
  if (field.name.startsWith("EphemeralContainer."))
    return server.send({
      method: "PATCH",
      path: `${pods}/p/ephemeralcontainers?dryRun=All`,
      headers: merge,
      body: { spec },
    });
  const path = `${collections[field.kind]}?dryRun=All`;
  return server.send({ method: "POST", path, body: { metadata: { name: "sample" }, spec } });
}

function pathOf({ path }: Field): string {
  return path.map(({ name, isList }, i) => (isList && i < path.length - 1 ? `${name}[0]` : name)).join(".");
}

const fields = listFields();

test.each(fields.filter(({ notice }) => notice === "warned" || notice === "dropped"))(
  "$name is warned about",
  async (field) => {
    const answer = await write(field);
    expect(answer.code, answer.text()).toBeLessThan(300);
    expect(answer.headers["warning"]).toContain(
      `"${pathOf(field)}: ${field.notice === "warned" ? "has no effect" : "dropped"}`,
    );
  },
);

test.each(fields.filter(({ notice }) => notice === "rejected"))("$name is rejected", async (field) => {
  const answer = await write(field);
  expect(answer.code).toBe(422);
  expect(answer.text()).toContain(`${pathOf(field)}: Forbidden`);
});

test("a write that adds such a field to a template is warned about, and a later one is not", async () => {
  const labels = { app: "web" };
  const apply = async (replicas: number, more: object): Promise<unknown> => {
    const template = { metadata: { labels }, spec: { ...samplePodSpec, ...more } };
    const spec = { replicas, selector: { matchLabels: labels }, template };
    const answer = await server.send({
      method: "PATCH",
      path: `${deployments}/web?fieldManager=test`,
      headers: { "content-type": "application/apply-patch+yaml" },
      body: { apiVersion: "apps/v1", kind: "Deployment", metadata: { name: "web" }, spec },
    });
    expect(answer.code, answer.text()).toBeLessThan(300);
    return answer.headers["warning"];
  };
  const securityContext = { seLinuxChangePolicy: "Recursive" };
  expect(await apply(1, { hostUsers: false })).toBeUndefined();
  expect(await apply(1, { securityContext })).toContain("securityContext.seLinuxChangePolicy: has no effect");
  expect(await apply(2, { securityContext })).toBeUndefined();
  expect(await apply(2, { schedulingGroup: { podGroupName: "g" } })).toContain(
    "spec.template.spec.schedulingGroup: dropped",
  );
});
