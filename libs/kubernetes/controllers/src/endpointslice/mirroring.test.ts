// Tests that user-managed Endpoints are mirrored to EndpointSlices while their Service has no selector.
import type { Endpoints, ObjectLike, Service } from "@keelson/api";
import { expect, test } from "vitest";
import { contextAt, tableView } from "../../test/table-view.ts";
import { endpointSliceMirroringController as controller } from "./mirroring.ts";

const metadata = { name: "db", namespace: "d", uid: "1" };
const service = (selector?: Record<string, string>): Service => ({
  apiVersion: "v1",
  kind: "Service",
  metadata,
  spec: { selector },
});
const endpoints = (ips: readonly string[], labels = {}): Endpoints => ({
  apiVersion: "v1",
  kind: "Endpoints",
  metadata: { ...metadata, labels },
  subsets: [{ addresses: ips.map((ip) => ({ ip })), notReadyAddresses: [{ ip: "10.0.0.9" }], ports: [{ port: 5432 }] }],
});

function plan(...objects: readonly object[]) {
  const { steps } = controller.plan(
    tableView(objects as readonly ObjectLike[], { indexes: controller.indexes }),
    "d/db",
    contextAt(),
  );
  return steps.flat();
}
const made = (...objects: readonly object[]): object[] =>
  plan(...objects).flatMap((action) => (action.verb === "create" ? [action.object] : []));

test("each family of addresses has a slice, ready or not", () => {
  const slices = made(service(), endpoints(["10.0.0.1", "fd00::1"]));
  expect(slices).toMatchObject([
    {
      metadata: {
        labels: {
          "kubernetes.io/service-name": "db",
          "endpointslice.kubernetes.io/managed-by": "endpointslicemirroring-controller.k8s.io",
        },
        ownerReferences: [{ kind: "Endpoints", name: "db" }],
      },
      addressType: "IPv4",
      endpoints: [
        { addresses: ["10.0.0.1"], conditions: { ready: true } },
        { addresses: ["10.0.0.9"], conditions: { ready: false } },
      ],
      ports: [{ port: 5432 }],
    },
    { addressType: "IPv6", endpoints: [{ addresses: ["fd00::1"] }] },
  ]);
  expect(plan(service(), endpoints(["10.0.0.1", "fd00::1"]), ...slices)).toEqual([]);
});

test("they follow the addresses, and go with a selector or the label that forbids them", () => {
  const slices = made(service(), endpoints(["10.0.0.1"]));
  expect(plan(service(), endpoints(["10.0.0.2"]), ...slices)).toMatchObject([{ verb: "update" }]);
  for (const others of [
    [service({ app: "db" }), endpoints(["10.0.0.1"])],
    [service(), endpoints(["10.0.0.1"], { "endpointslice.kubernetes.io/skip-mirror": "true" })],
    [service()],
  ])
    expect(plan(...others, ...slices)).toMatchObject([{ verb: "delete" }]);
});

test("Endpoints are deleted with their Service, but may be created before it", () => {
  const own = endpoints(["10.0.0.1"]);
  expect(plan(own)).toEqual([]);
  expect(plan(own, ...made(service(), own))).toMatchObject([{ verb: "delete", key: "d/db", uid: "1" }]);
});
