// Tests that a newcomer is told what a simulated cluster, a misspelt annotation or an unknown Ingress class will not do.
import { utf8 } from "@keelson/base";
import type { HttpClient } from "@keelson/ports";
import { createVirtualClock } from "@keelson/sim";
import { beforeEach, expect, it } from "vitest";
import { createTestServer, type TestServer } from "../testing/test-server.ts";

const core = "/api/v1/namespaces/default";
const containers = [{ name: "web", image: "i" }];
let test: TestServer;
let refusal: string;

beforeEach(async () => {
  const http: HttpClient = {
    origin: () => ({
      request: () => Promise.reject(new Error("no kubelet is expected to be asked")),
      upgrade: async () => {
        const body = (async function* () {
          yield utf8(refusal);
        })();
        const headers = { "content-type": "text/plain" };
        return { switched: false, response: { status: 500, headers, body, cancel: () => undefined } };
      },
      close: () => undefined,
    }),
  };
  test = await createTestServer(
    createVirtualClock(() => new Promise<void>((resolve) => setImmediate(resolve))),
    [],
    http,
  );
  await test.send({ method: "POST", path: `${core}/serviceaccounts`, body: { metadata: { name: "default" } } });
});

async function warningOf(path: string, body: unknown): Promise<string> {
  const { code, headers } = await test.send({ method: "POST", path, body });
  expect(code).toBe(201);
  return (headers["warning"] ?? "").replaceAll("\\", "");
}

async function addNode(name: string, containerRuntimeVersion: string): Promise<void> {
  const status = { nodeInfo: { containerRuntimeVersion }, addresses: [{ type: "InternalIP", address: "10.0.0.1" }] };
  await warningOf("/api/v1/nodes", { metadata: { name }, status });
}

it.each([
  ["all", "exit=1,after=2s,ignore-term,probe=fail,cpu=1,memory=1Mi,start-error=a=b", ""],
  ["all", "exti=1", '"exti=1" is ignored, because it is not known; try exit=1"'],
  ["web", "exit=1,after=2", '"after=2" is ignored, because its value is invalid; try after=2s'],
  ["web", "after=2s", '"after" has no effect without "exit"'],
  ["wbe", "exit=1", 'there is no container "wbe"; use one of web, all'],
])("the annotation %s: %s", async (name, value, expected) => {
  const metadata = { name: "p", annotations: { [`hollow.keelson.dev/${name}`]: value } };
  const warning = await warningOf(`${core}/pods`, { metadata, spec: { containers } });
  expect(expected === "" ? warning === "" : warning.includes(expected), warning).toBe(true);
});

it("the annotation is checked in a template, and has no effect on the workload itself", async () => {
  const annotations = { "hollow.keelson.dev/all": "crash" };
  const template = { metadata: { annotations }, spec: { containers, restartPolicy: "Never" } };
  const job = { metadata: { name: "j", annotations }, spec: { template } };
  const warning = await warningOf("/apis/batch/v1/namespaces/default/jobs", job);
  expect(warning).toContain('spec.template.metadata.annotations[hollow.keelson.dev/all]: "crash" is ignored');
  expect(warning).toContain("put it in spec.template.metadata.annotations");
});

it("node ports and Helm tests get a warning only while all nodes are simulated", async () => {
  const warnings = async (name: string): Promise<readonly string[]> => [
    await warningOf(`${core}/services`, { metadata: { name }, spec: { type: "NodePort", ports: [{ port: 80 }] } }),
    await warningOf(`${core}/pods`, {
      metadata: { name, annotations: { "helm.sh/hook": "test" } },
      spec: { containers },
    }),
  ];
  expect(await warnings("none")).toEqual(["", ""]);
  await addNode("simulated", "hollow://1");
  const hint = expect.stringContaining("are simulated; for real containers");
  expect(await warnings("simulated")).toEqual([hint, hint]);
  await addNode("real", "containerd://2");
  expect(await warnings("real")).toEqual(["", ""]);
});

it("whoever creates a workload on simulated nodes is told that no program runs, unless it is scripted", async () => {
  const job = (annotations = {}, query = ""): Promise<string> =>
    warningOf(`/apis/batch/v1/namespaces/default/jobs${query}`, {
      metadata: { generateName: "j-" },
      spec: { template: { metadata: { annotations }, spec: { containers, restartPolicy: "Never" } } },
    });
  await addNode("hollow", "hollow://1");
  expect(await job()).toContain("the Job can become Complete, but no program runs, because");
  const pod = { metadata: { name: "p" }, spec: { containers } };
  expect(await warningOf(`${core}/pods`, pod)).toContain("pods become Running, but no program runs");
  expect(await job({ "hollow.keelson.dev/all": "exit=1" })).toBe("");
  expect(await job({}, "?dryRun=All")).toBe("");
  await addNode("real", "containerd://2");
  expect(await job()).toBe("");
});

it("an Ingress of an unknown class is told the built-in one", async () => {
  const networking = "/apis/networking.k8s.io/v1";
  const defaultBackend = { service: { name: "web", port: { number: 80 } } };
  const ingress = (ingressClassName: string): Promise<string> =>
    warningOf(`${networking}/namespaces/default/ingresses`, {
      metadata: { generateName: "i-" },
      spec: { ingressClassName, defaultBackend },
    });
  const addClass = (name: string, controller: string): Promise<string> =>
    warningOf(`${networking}/ingressclasses`, { metadata: { name }, spec: { controller } });
  await addNode("simulated", "hollow://1");
  expect(await ingress("nginx")).toContain('not even the built-in class "keelson", because');
  await addClass("keelson", "keelson.dev/ingress");
  expect(await ingress("nginx")).toMatch(/no IngressClass "nginx".*the built-in class is "keelson"/);
  expect(await ingress("keelson")).toBe("");
  await addClass("nginx", "k8s.io/ingress-nginx");
  expect(await ingress("nginx")).toBe("");
});

it("a refused exec is never an empty error", async () => {
  await addNode("real", "containerd://2");
  await addNode("fleet", "hollow://1");
  const exec = async (nodeName: string, headers = {}): Promise<unknown> => {
    await test.send({
      method: "POST",
      path: `${core}/pods`,
      body: { metadata: { name: nodeName }, spec: { containers, nodeName } },
    });
    const path = `${core}/pods/${nodeName}/exec?command=ls&stdout=true`;
    return (await test.send({ path, headers: { upgrade: "websocket", ...headers } })).json()["message"];
  };
  expect(await exec("fleet")).toContain("is simulated without a kubelet");
  refusal = "rpc error: code = Unknown desc = no";
  expect(await exec("real")).toContain(refusal);
  expect(await exec("real", { "sec-websocket-protocol": "v5.channel.k8s.io" })).toContain(refusal);
  refusal = "";
  expect(await exec("real")).toContain("the kubelet refused with status 500");
});
