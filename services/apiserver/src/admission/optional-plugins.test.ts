// Proves the plugins that are off by default, and the configuration file of PodSecurity.
import { createMemoryDisk, createVirtualClock } from "@keelson/sim";
import { expect, it } from "vitest";
import { createTestServer } from "../testing/test-server.ts";

async function start(flag: string, files: Readonly<Record<string, object>> = {}) {
  const readFile = (path: string): string => JSON.stringify(files[path]);
  const world = { files: { disk: createMemoryDisk(), readFile, print: () => undefined } };
  const clock = createVirtualClock(async () => undefined);
  const flags = [
    flag,
    ...(flag.startsWith("--admission-control=") ? [] : ["--disable-admission-plugins=ServiceAccount"]),
  ];
  const test = await createTestServer(clock, flags, undefined, {}, world);
  const createPod = async (namespace: string, spec: object = {}) => {
    const body = { metadata: { generateName: "p" }, spec: { containers: [{ name: "c", image: "i:1" }], ...spec } };
    return (await test.send({ method: "POST", path: `/api/v1/namespaces/${namespace}/pods`, body })).json();
  };
  return { test, createPod };
}

it("pods get pull policies and tolerations, and anti-affinity is limited to nodes", async () => {
  const { createPod } = await start(
    "--admission-control=AlwaysPullImages,ExtendedResourceToleration,LimitPodHardAntiAffinityTopology",
  );
  const containers = [{ name: "c", image: "i:1", resources: { limits: { "example.com/gpu": "1", cpu: "1" } } }];
  expect(
    await createPod("default", { containers, volumes: [{ name: "v", image: { reference: "v:1" } }] }),
  ).toMatchObject({
    spec: {
      containers: [{ imagePullPolicy: "Always" }],
      volumes: [{ image: { pullPolicy: "Always" } }],
      tolerations: [{ key: "example.com/gpu", operator: "Exists", effect: "NoSchedule" }],
    },
  });
  const apart = (topologyKey: string): object => ({
    affinity: { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [{ topologyKey }] } },
  });
  expect(await createPod("default", apart("zone"))).toMatchObject({ code: 403 });
  expect(await createPod("default", apart("kubernetes.io/hostname"))).toMatchObject({ kind: "Pod" });
});

it.each([
  ["AlwaysAdmit", "Pod", 404],
  ["AlwaysDeny", "Forbidden", 404],
  ["NamespaceExists", "NotFound", 404],
  ["NamespaceAutoProvision,NamespaceExists", "Pod", 200],
])("with only %s, a pod in a missing namespace results in %s", async (plugins, result, namespaceCode) => {
  const { test, createPod } = await start(`--admission-control=${plugins}`);
  const answer = await createPod("new");
  expect(answer["reason"] ?? answer["kind"]).toBe(result);
  expect((await test.send({ path: "/api/v1/namespaces/new" })).code).toBe(namespaceCode);
});

const admission = (plugin: object): object => ({
  apiVersion: "apiserver.config.k8s.io/v1",
  kind: "AdmissionConfiguration",
  plugins: [plugin],
});
const configuration = {
  apiVersion: "pod-security.admission.config.k8s.io/v1",
  kind: "PodSecurityConfiguration",
  defaults: { enforce: "baseline" },
  exemptions: { namespaces: ["kube-system"] },
};
const fileFlag = "--admission-control-config-file=/etc/a";

it.each([{ configuration }, { path: "b" }])(
  "PodSecurity takes defaults and exemptions from its file: %#",
  async (source) => {
    const files = { "/etc/a": admission({ name: "PodSecurity", ...source }), "/etc/b": configuration };
    const { test, createPod } = await start(fileFlag, files);
    const metadata = { name: "open", labels: { "pod-security.kubernetes.io/enforce": "privileged" } };
    await test.send({ method: "POST", path: "/api/v1/namespaces", body: { metadata } });
    const results = ["default", "kube-system", "open"].map((namespace) => createPod(namespace, { hostPID: true }));
    expect(await Promise.all(results)).toMatchObject([{ code: 403 }, { kind: "Pod" }, { kind: "Pod" }]);
  },
);

it("a configuration that would not apply stops the server", async () => {
  await expect(start(fileFlag, { "/etc/a": admission({ name: "ResourceQuota", path: "b" }) })).rejects.toThrow(
    "ResourceQuota cannot be configured",
  );
  const misspelled = { name: "PodSecurity", configuration: { ...configuration, defaults: { enforce: "Baseline" } } };
  await expect(start(fileFlag, { "/etc/a": admission(misspelled) })).rejects.toThrow("must be one of");
});
