// Tests the effects of requests that the comparison with kube-apiserver 1.34 (test/parity/api/effects) cannot show: those
// of later releases, and those that need a backend.
import { utf8 } from "@keelson/base";
import type { HttpClient } from "@keelson/ports";
import { createVirtualClock } from "@keelson/sim";
import { beforeEach, expect, it } from "vitest";
import { quotaControllerOf } from "./quota/run-controller.ts";
import { createTestServer, type TestAnswer, type TestServer } from "./testing/test-server.ts";

const core = "/api/v1/namespaces/default";
const policies = "/apis/admissionregistration.k8s.io/v1/validatingadmissionpolic";
let test: TestServer;
/** The paths that the backend was asked for. */
let targets: string[];
/** The patch with which the mutating webhook responds. */
let patch: readonly object[];

beforeEach(async () => {
  targets = [];
  patch = [];
  const http: HttpClient = {
    origin: (url) => ({
      request: async ({ target, body }) => {
        const isWebhook = url.startsWith("https://webhook");
        if (!isWebhook) targets.push(target);
        const answer = isWebhook ? verdictOn(body as Uint8Array) : "";
        const pieces = (async function* () {
          yield utf8(answer);
        })();
        return { status: 200, headers: { "content-type": "application/json" }, body: pieces, cancel: () => undefined };
      },
      upgrade: () => Promise.reject(new Error("no test upgrades a connection")),
      close: () => undefined,
    }),
  };
  const clock = createVirtualClock(() => new Promise<void>((resolve) => setImmediate(resolve)));
  test = await createTestServer(clock, ["--disable-admission-plugins=ServiceAccount"], http);
});

function verdictOn(body: Uint8Array): string {
  const { request, ...head } = JSON.parse(new TextDecoder().decode(body)) as { request: { uid: string } };
  const response = { uid: request.uid, allowed: true, patchType: "JSONPatch", patch: btoa(JSON.stringify(patch)) };
  return JSON.stringify({ ...head, response });
}

function post(path: string, name: string, rest: object = {}): Promise<TestAnswer> {
  return test.send({ method: "POST", path, body: { metadata: { name }, ...rest } });
}

async function create(path: string, name: string, { status, ...rest }: Record<string, unknown>): Promise<void> {
  expect((await post(path, name, rest)).json()).not.toHaveProperty("status", "Failure");
  if (status !== undefined) expect((await change(`${path}/${name}/status`, { status })).code).toBe(200);
}

function change(path: string, body: object): Promise<TestAnswer> {
  return test.send({ method: "PATCH", path, body, headers: { "content-type": "application/merge-patch+json" } });
}

const containers = (cpu: string) => [{ name: "c", image: "i", resources: { requests: { cpu } } }];
const proxyRule = { apiGroups: [""], apiVersions: ["v1"], operations: ["CONNECT"], resources: ["pods/proxy"] };
const reachablePod = { spec: { containers: containers("1") }, status: { podIP: "10.1.0.7" } };

it.each(["requests.deviceclass.resource.kubernetes.io/gpu", "requests.example.com/gpu"])(
  "the devices of a claim count towards %s",
  async (resource) => {
    const claims = "/apis/resource.k8s.io/v1/namespaces/default/resourceclaims";
    const claim = (count: number) => ({
      spec: { devices: { requests: [{ name: "r", exactly: { deviceClassName: "gpu", count } }] } },
    });
    await create("/apis/resource.k8s.io/v1/deviceclasses", "gpu", {
      spec: { extendedResourceName: "example.com/gpu" },
    });
    await create(claims, "before", claim(1));
    await create(`${core}/resourcequotas`, "q", { spec: { hard: { [resource]: "4" } } });
    await quotaControllerOf(test.server).pass();
    expect((await post(claims, "four", claim(4))).code).toBe(403);
    expect((await post(claims, "three", claim(3))).code).toBe(201);
    expect((await test.send({ path: `${core}/resourcequotas/q` })).json()).toMatchObject({
      status: { used: { [resource]: "4" } },
    });
  },
);

it("a resize is charged although the one before was infeasible", async () => {
  const running = { name: "c", image: "i", imageID: "", ready: true, restartCount: 0 };
  await create(`${core}/pods`, "p", {
    spec: { containers: containers("9") },
    status: {
      conditions: [{ type: "PodResizePending", status: "True", reason: "Infeasible" }],
      containerStatuses: [{ ...running, resources: { requests: { cpu: "1" } } }],
    },
  });
  await create(`${core}/resourcequotas`, "q", { spec: { hard: { cpu: "2" } } });
  expect((await change(`${core}/pods/p/resize`, { spec: { containers: containers("3") } })).code).toBe(403);
  expect((await change(`${core}/pods/p/resize`, { spec: { containers: containers("2") } })).code).toBe(200);
});

it("an eviction is forbidden, with a cause, while the budget has too many that its controller has not seen", async () => {
  const disruptedPods = Object.fromEntries(Array.from({ length: 2_001 }, (_, i) => [`p${i}`, "2020-01-01T00:00:00Z"]));
  await create(`${core}/pods`, "p", { spec: { containers: containers("1") }, status: { phase: "Running" } });
  await create("/apis/policy/v1/namespaces/default/poddisruptionbudgets", "b", {
    spec: { selector: {} },
    status: { observedGeneration: 1, disruptionsAllowed: 1, disruptedPods },
  });
  expect((await post(`${core}/pods/p/eviction`, "p")).json()).toMatchObject({
    code: 403,
    details: { causes: [{ reason: "DisruptionBudget" }] },
  });
});

it("a binding to a malformed node name is rejected", async () => {
  await create(`${core}/pods`, "p", { spec: { containers: containers("1") } });
  expect((await post(`${core}/pods/p/binding`, "p", { target: { name: "Node_1" } })).code).toBe(400);
});

it("a policy sees the path that a proxy would request, however it is written", async () => {
  await create(`${core}/pods`, "p", reachablePod);
  await create(`${policies}ies`, "p", {
    spec: {
      matchConstraints: { resourceRules: [proxyRule] },
      validations: [{ expression: "object.path != '/admin'" }],
    },
  });
  await create(`${policies}ybindings`, "p", { spec: { policyName: "p", validationActions: ["Deny"] } });
  for (const path of ["admin", "%61dmin", "admin?path=/open", "open"])
    await test.send({ path: `${core}/pods/p:80/proxy/${path}` });
  expect(targets).toEqual(["/open"]);
});

it("a proxy requests the path that a webhook has set", async () => {
  await create(`${core}/pods`, "p", reachablePod);
  const webhook = { name: "a.example.com", sideEffects: "None", admissionReviewVersions: ["v1"], rules: [proxyRule] };
  await create("/apis/admissionregistration.k8s.io/v1/mutatingwebhookconfigurations", "w", {
    webhooks: [{ ...webhook, clientConfig: { url: "https://webhook.example.com" } }],
  });
  patch = [{ op: "add", path: "/path", value: "/other page?" }];
  await test.send({ path: `${core}/pods/p:80/proxy/admin?a=b` });
  expect(targets).toEqual(["/other%20page%3F?a=b"]);
});

it("a request for a token with attestations is told that it gets none", async () => {
  await create(`${core}/serviceaccounts`, "a", {});
  const answer = await post(`${core}/serviceaccounts/a/token`, "a", { spec: { attestations: { key: ["value"] } } });
  expect(answer.headers["warning"]).toContain("spec.attestations");
  expect(answer.json()["spec"]).not.toHaveProperty("attestations");
});
