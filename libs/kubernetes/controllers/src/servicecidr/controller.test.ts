// Tests when a ServiceCIDR gets and loses its finalizer.
import { formatTime, type ObjectLike } from "@keelson/api";
import { expect, test } from "vitest";
import { contextAt, noon, tableView } from "../../test/table-view.ts";
import { serviceCidrController } from "./controller.ts";

const apiVersion = "networking.k8s.io/v1";
const finalizers = ["networking.k8s.io/service-cidr-finalizer"];
const deleted = { finalizers, deletionTimestamp: formatTime(noon) };
const cidr = (name: string, range: string, metadata = {}) => ({
  apiVersion,
  kind: "ServiceCIDR",
  metadata: { name, ...metadata },
  spec: { cidrs: [range] },
});
const labels = { "ipaddress.kubernetes.io/managed-by": "ipallocator.k8s.io" };
const address = { apiVersion, kind: "IPAddress", metadata: { name: "10.1.0.5", labels } };
const plan = (objects: readonly ObjectLike[], afterMs = 60_000) =>
  serviceCidrController.plan(tableView(objects), "a", contextAt(noon + afterMs));

test("a new range gets the finalizer and becomes ready", () => {
  expect(plan([cidr("a", "10.1.0.0/24")]).steps).toMatchObject([[{ object: { metadata: { finalizers } } }]]);
  expect(plan([cidr("a", "10.1.0.0/24", { finalizers })]).status).toMatchObject({
    object: { status: { conditions: [{ type: "Ready", status: "True" }] } },
  });
});

test("a deleted range stays while an address lies in no other range that stays", () => {
  const a = cidr("a", "10.1.0.0/24", deleted);
  const held = {
    steps: [],
    status: { object: { status: { conditions: [{ status: "False", reason: "Terminating" }] } } },
  };
  const released = { steps: [[{ object: { metadata: { finalizers: [] } } }]] };
  expect(plan([a, address, cidr("b", "10.2.0.0/16")])).toMatchObject(held);
  expect(plan([a, address, cidr("b", "10.1.0.0/16", deleted)])).toMatchObject(held);
  expect(plan([a, address, cidr("b", "10.1.0.0/29")])).toMatchObject(released);
  expect(plan([a], 1_000)).toMatchObject({ steps: [], wakeAtMs: noon + 10_000 });
  expect(plan([a])).toMatchObject(released);
});
