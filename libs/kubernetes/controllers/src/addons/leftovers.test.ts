// Tests that a disabled add-on's own objects are deleted, and those of its replacement are not.
import { expect, test } from "vitest";
import type { ObjectLike } from "@keelson/api";
import { contextAt, tableView } from "../../test/table-view.ts";
import { addOnCleaner } from "./leftovers.ts";

const slice = (name: string, service: string, manager: string): ObjectLike => ({
  apiVersion: "discovery.k8s.io/v1",
  kind: "EndpointSlice",
  metadata: {
    namespace: "kube-system",
    name,
    labels: { "kubernetes.io/service-name": service, "endpointslice.kubernetes.io/managed-by": manager },
  },
});
const service = (name: string, app: string): ObjectLike => ({
  apiVersion: "v1",
  kind: "Service",
  metadata: { namespace: "kube-system", name, labels: { "app.kubernetes.io/name": app } },
});
const slices = [
  slice("our-dns", "kube-dns", "keelson"),
  slice("coredns", "kube-dns", "endpointslice-controller.k8s.io"),
  slice("our-ingress", "ingress", "keelson"),
];

function deleted(addOn: string, objects: readonly ObjectLike[]): readonly unknown[] {
  const { steps } = addOnCleaner([addOn]).plan(tableView(objects), addOn, contextAt());
  return steps.flat().map((action) => action.verb === "delete" && action.key);
}

test("DNS loses its endpoints and keeps its Service", () => {
  expect(deleted("dns", [...slices, service("kube-dns", "keelson-dns")])).toEqual(["kube-system/our-dns"]);
});

test("the ingress loses its Service, unless that is another program's", () => {
  const ours = service("ingress", "keelson-ingress");
  expect(deleted("ingress", [...slices, ours])).toEqual(["kube-system/our-ingress", "kube-system/ingress"]);
  expect(deleted("ingress", [service("ingress", "traefik")])).toEqual([]);
});
