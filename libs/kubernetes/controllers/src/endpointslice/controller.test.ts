// Tests the slices and Endpoints of a Service with more pods than a plan reads without a pause.
import type { ControllerSpec, Endpoints, EndpointSlice, ObjectLike, Plan } from "@keelson/api";
import { expect, test } from "vitest";
import { contextAt, tableView } from "../../test/table-view.ts";
import { endpointsController } from "../endpoints/controller.ts";
import { endpointsMax, endpointsPerSlice, objectsPerYield } from "../limits.ts";
import { sameJson, stableJson } from "../shared/names.ts";
import { endpointSliceController } from "./controller.ts";

const service = {
  apiVersion: "v1",
  kind: "Service",
  metadata: { name: "web", namespace: "d", uid: "S" },
  spec: { selector: { app: "web" }, ports: [{ port: 80 }] },
};

const pod = (index: number, ready = "True") => ({
  apiVersion: "v1",
  kind: "Pod",
  metadata: { name: `p${index}`, namespace: "d", uid: `u${index}`, labels: { app: "web" } },
  status: { podIP: `10.0.${index >> 8}.${index & 255}`, conditions: [{ type: "Ready", status: ready }] },
});

const pods = Array.from({ length: 2 * objectsPerYield + endpointsPerSlice }, (_, index) => pod(index));

function planOf({ planYielding, indexes }: ControllerSpec, objects: readonly ObjectLike[]): Plan {
  const work = planYielding?.(tableView([service, ...objects], { indexes }), "d/web", contextAt());
  for (let pauses = 0; ; pauses++) {
    const next = work?.next();
    if (next?.done === false) continue;
    expect(pauses).toBeGreaterThanOrEqual(2);
    return next?.value as Plan;
  }
}

const written = <T>({ steps }: Plan): T[] =>
  steps.flat().map((action) => ("object" in action ? action.object : {}) as T);

test("every pod is in one slice, and a change rewrites only the slices that it concerns", () => {
  const slices = written<EndpointSlice>(planOf(endpointSliceController, pods));
  expect(slices).toHaveLength(pods.length / endpointsPerSlice);
  const uids = (of: readonly EndpointSlice[]) =>
    of.flatMap(({ endpoints }) => endpoints ?? []).map((one) => one.targetRef?.uid ?? "");
  expect(uids(slices).sort()).toEqual(pods.map(({ metadata }) => metadata.uid).sort());
  expect(planOf(endpointSliceController, [...pods, ...slices]).steps).toEqual([]);
  const replaced = written<EndpointSlice>(planOf(endpointSliceController, [...pods.with(7, pod(9_999)), ...slices]));
  expect(replaced).toHaveLength(1);
  expect(uids(replaced)).toContain("u9999");
  expect(uids(replaced)).not.toContain("u7");
});

test("the first pods go into the placeholder slice, unless that belongs to an earlier Service of the name", () => {
  const { plan, indexes } = endpointSliceController;
  const planFor = (...objects: ObjectLike[]) => plan(tableView(objects, { indexes }), "d/web", contextAt());
  const placeholders = written<EndpointSlice>(planFor(service));
  expect(planFor(service, pod(1), ...placeholders).steps.flat()).toMatchObject([
    {
      verb: "update",
      object: { metadata: placeholders[0]?.metadata, ports: [{ port: 80 }], endpoints: [{ addresses: ["10.0.0.1"] }] },
    },
  ]);
  const successor = { ...service, metadata: { ...service.metadata, uid: "T" } };
  expect(planFor(successor, pod(1), ...placeholders).steps.flat()).toMatchObject([
    { verb: "create" },
    { verb: "delete" },
  ]);
});

test("Endpoints are cut off at their limit, and ready addresses come first", () => {
  const few = pods.map((_, index) => pod(index, index % 10 === 0 ? "True" : "False"));
  const [endpoints] = written<Endpoints>(planOf(endpointsController, few));
  expect(endpoints?.metadata.annotations).toEqual({ "endpoints.kubernetes.io/over-capacity": "truncated" });
  const [subset] = endpoints?.subsets ?? [];
  expect(subset?.addresses).toHaveLength(pods.length / 10);
  expect(subset?.notReadyAddresses).toHaveLength(endpointsMax - pods.length / 10);
});

test("sameJson agrees with the comparison of stableJson", () => {
  const scalars = [undefined, null, 0, "", "0", false];
  const nested: unknown[] = [
    [],
    {},
    [null],
    [undefined],
    [0],
    { 0: 0 },
    { a: null },
    { a: 0 },
    { a: {} },
    { constructor: null },
  ];
  const values = [...scalars, ...nested, { a: 0, b: [0] }, { b: [0], a: 0, c: undefined }];
  for (const a of values)
    for (const b of values) expect(sameJson(a, b), stableJson([a, b])).toBe(stableJson(a) === stableJson(b));
});
