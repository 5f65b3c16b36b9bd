// Tests admission of claims and volumes: the default StorageClass, protection finalizers and claim expansion, and the
// default IngressClass.
import type { KubeObject } from "@keelson/api";
import { createVirtualClock, type VirtualClock } from "@keelson/sim";
import { beforeEach, describe, expect, it } from "vitest";
import { createTestServer, type TestServer } from "./testing/test-server.ts";

const claims = "/api/v1/namespaces/default/persistentvolumeclaims";
const classes = "/apis/storage.k8s.io/v1/storageclasses";
const mergePatch = { "content-type": "application/merge-patch+json" };

let clock: VirtualClock;
let test: TestServer;
beforeEach(async () => {
  clock = createVirtualClock(() => new Promise<void>((resolve) => setImmediate(resolve)));
  test = await createTestServer(clock);
});

type Answer = KubeObject & { readonly spec: Readonly<Record<string, unknown>> };
const post = async (path: string, body: unknown): Promise<Answer> =>
  (await test.send({ method: "POST", path, body })).json() as Answer;
const patch = async (path: string, body: unknown): Promise<Record<string, unknown>> =>
  (await test.send({ method: "PATCH", path, body, headers: mergePatch })).json();
const claim = (name: string, more: object = {}, annotations: Record<string, string> = {}): object => ({
  metadata: { name, annotations },
  spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } }, ...more },
});
const classOf = async (asked: object): Promise<unknown> => (await post(claims, asked)).spec["storageClassName"];
const storageClass = (name: string, more: object = {}): object => ({
  metadata: { name, annotations: { "storageclass.kubernetes.io/is-default-class": "true" } },
  provisioner: "example.com/disk",
  ...more,
});

describe("a claim", () => {
  it("that names no class gets the default one; one that names any, or none on purpose, keeps it", async () => {
    expect(await classOf(claim("a"))).toBe("local-path");
    expect(await classOf(claim("b", { storageClassName: "" }))).toBe("");
    expect(await classOf(claim("c", { storageClassName: "fast" }))).toBe("fast");
    expect(await classOf(claim("d", {}, { "volume.beta.kubernetes.io/storage-class": "fast" }))).toBeUndefined();
  });

  it("gets the youngest of several defaults, and none where there is none", async () => {
    for (const name of ["z", "a"]) {
      await clock.advance(2_000);
      await post(classes, storageClass(name));
      expect(await classOf(claim(`with-${name}`))).toBe(name);
    }
    for (const name of ["a", "z", "local-path"]) await test.send({ method: "DELETE", path: `${classes}/${name}` });
    expect(await classOf(claim("without"))).toBeUndefined();
  });

  it("is protected from birth, as volumes are: a delete waits for who uses it", async () => {
    expect((await post(claims, claim("data"))).metadata.finalizers).toEqual(["kubernetes.io/pvc-protection"]);
    const volume = {
      metadata: { name: "v" },
      spec: { capacity: { storage: "1Gi" }, accessModes: ["ReadWriteOnce"], hostPath: { path: "/v" } },
    };
    expect((await post("/api/v1/persistentvolumes", volume)).metadata.finalizers).toEqual([
      "kubernetes.io/pv-protection",
    ]);
    await test.send({ method: "DELETE", path: `${claims}/data` });
    expect((await test.send({ path: `${claims}/data` })).json()).toMatchObject({
      metadata: { deletionTimestamp: expect.any(String) },
    });
  });

  it("grows when it is bound and its class allows it", async () => {
    await post(classes, storageClass("fixed"));
    const grow = async (name: string): Promise<Record<string, unknown>> =>
      patch(`${claims}/${name}`, { spec: { resources: { requests: { storage: "2Gi" } } } });
    for (const storageClassName of ["fixed", "local-path"]) {
      await post(claims, claim(storageClassName, { storageClassName }));
      expect(await grow(storageClassName)).toMatchObject({ code: 422 });
      const status = { phase: "Bound", capacity: { storage: "1Gi" } };
      await patch(`${claims}/${storageClassName}/status`, { status });
    }
    expect(await grow("fixed")).toMatchObject({
      code: 403,
      message:
        'persistentvolumeclaims "fixed" is forbidden: only dynamically provisioned pvc can be resized and the storageclass that provisions the pvc must support resize',
    });
    expect(await grow("local-path")).toMatchObject({ spec: { resources: { requests: { storage: "2Gi" } } } });
  });
});

it("an Ingress that names no class gets the default one", async () => {
  const ingresses = "/apis/networking.k8s.io/v1/namespaces/default/ingresses";
  const backend = { service: { name: "web", port: { number: 80 } } };
  const ingress = (name: string, more: object = {}): object => ({
    metadata: { name },
    spec: { defaultBackend: backend, ...more },
  });
  expect((await post(ingresses, ingress("before"))).spec["ingressClassName"]).toBeUndefined();
  await post("/apis/networking.k8s.io/v1/ingressclasses", {
    metadata: { name: "edge", annotations: { "ingressclass.kubernetes.io/is-default-class": "true" } },
    spec: { controller: "example.com/edge" },
  });
  expect((await post(ingresses, ingress("after"))).spec["ingressClassName"]).toBe("edge");
  expect((await post(ingresses, ingress("other", { ingressClassName: "own" }))).spec["ingressClassName"]).toBe("own");
});
