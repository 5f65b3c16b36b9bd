// Proves that PodPresets are opt-in, and merge into a pod completely or not at all; and the default toleration flags.
import type { Pod } from "@keelson/api";
import { createVirtualClock } from "@keelson/sim";
import { expect, test } from "vitest";
import { reconcileDefinitions } from "../extensions/definitions.ts";
import { createTestServer, type TestAnswer } from "../testing/test-server.ts";

const core = "/api/v1/namespaces/default";
const database = {
  selector: { matchLabels: { app: "web" } },
  env: [{ name: "DB_PORT", value: "5432" }],
  volumes: [{ name: "db", secret: { secretName: "db" } }],
  volumeMounts: [{ name: "db", mountPath: "/db" }],
};

async function server(...flags: readonly string[]) {
  const api = await createTestServer(
    createVirtualClock(() => Promise.resolve()),
    flags,
  );
  await reconcileDefinitions(api.server);
  const post = (path: string, body: object): Promise<TestAnswer> => api.send({ method: "POST", path, body });
  await post(`${core}/serviceaccounts`, { metadata: { name: "default" } });
  const preset = (name: string, spec: object): Promise<TestAnswer> =>
    post("/apis/settings.k8s.io/v1alpha1/namespaces/default/podpresets", {
      ...{ apiVersion: "settings.k8s.io/v1alpha1", kind: "PodPreset" },
      ...{ metadata: { name }, spec },
    });
  const pod = async (
    metadata: object,
    container: object = {},
    more: object = {},
  ): Promise<Pod & { warning: string }> => {
    const containers = [{ name: "app", image: "web", ...container }];
    const spec = { containers, automountServiceAccountToken: false, ...more };
    const answer = await post(`${core}/pods`, { metadata: { generateName: "web-", ...metadata }, spec });
    expect(answer.code, answer.text()).toBe(201);
    return { ...(answer.json() as unknown as Pod), warning: answer.headers["warning"] ?? "" };
  };
  return { api, preset, pod };
}

const enabled = "--enable-admission-plugins=PodPreset";
const web = { labels: { app: "web" } };

test("without the plugin the kind does not exist", async () => {
  expect((await (await server()).preset("db", database)).code).toBe(404);
});

test("a preset is merged into the pods that it selects, unless they opt out", async () => {
  const { preset, pod } = await server(enabled);
  const { resourceVersion } = (await preset("db", database)).json()["metadata"] as { resourceVersion: string };
  const merged = await pod(web, { env: [{ name: "OWN", value: "1" }] }, { volumes: database.volumes });
  expect(merged.metadata.annotations).toEqual({ "podpreset.admission.kubernetes.io/podpreset-db": resourceVersion });
  expect(merged.spec?.volumes).toEqual([{ name: "db", secret: { secretName: "db", defaultMode: 420 } }]);
  expect(merged.spec?.containers[0]).toMatchObject({
    env: [{ name: "OWN", value: "1" }, ...database.env],
    volumeMounts: database.volumeMounts,
  });
  const excluded = { ...web, annotations: { "podpreset.admission.kubernetes.io/exclude": "true" } };
  for (const metadata of [{}, excluded]) expect((await pod(metadata)).spec?.volumes).toBeUndefined();
});

test("a conflict or an invalid preset leaves the pod unchanged, with a warning and one Event", async () => {
  const { api, preset, pod } = await server(enabled);
  await preset("db", database);
  const own = { env: [{ name: "DB_PORT", value: "1" }] };
  for (const { spec, warning } of [await pod(web, own), await pod(web, own)]) {
    expect([spec?.volumes, spec?.containers[0]?.env]).toEqual([undefined, own.env]);
    expect(warning).toContain("db has another entry of env with name DB_PORT");
  }
  expect((await api.send({ path: `${core}/events` })).json()["items"]).toMatchObject([
    { reason: "PodPresetConflict", involvedObject: { name: "db" } },
  ]);
  await preset("typo", { selector: {}, env: [{ name: "A", valeu: "1" }] });
  expect((await pod(web)).warning).toContain("typo is invalid");
});

test("the flags set the default tolerations", async () => {
  const { pod } = await server(
    "--default-not-ready-toleration-seconds=30",
    "--default-unreachable-toleration-seconds=0",
  );
  expect((await pod({})).spec?.tolerations).toMatchObject([
    { key: "node.kubernetes.io/not-ready", tolerationSeconds: 30 },
    { key: "node.kubernetes.io/unreachable", tolerationSeconds: 0 },
  ]);
});
