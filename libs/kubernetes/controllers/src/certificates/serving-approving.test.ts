// Tests that a kubelet serving CSR is approved only for a node, and only for its own names and addresses.
import type { CertificateSigningRequest, Node, Service } from "@keelson/api";
import { encodeBase64, utf8 } from "@keelson/base";
import type { CertificateRequest } from "@keelson/ports";
import { expect, it } from "vitest";
import { contextAt, tableView } from "../../test/table-view.ts";
import { servingApprover } from "./serving-approving.ts";

const usual: CertificateRequest = {
  commonName: "system:node:n1",
  organizations: ["system:nodes"],
  dnsNames: ["n1"],
  addresses: ["10.0.0.1"],
  emails: [],
  hasOtherNames: false,
  uris: [],
};

function node(name: string, ...addresses: readonly string[]): Node {
  const status = { addresses: [name, ...addresses].map((address) => ({ type: "InternalIP", address })) };
  return { apiVersion: "v1", kind: "Node", metadata: { name }, status };
}

const service: Service = {
  apiVersion: "v1",
  kind: "Service",
  metadata: { name: "kubernetes", namespace: "default" },
  spec: { clusterIPs: ["10.96.0.1"] },
};

function isApproved(asked: Partial<CertificateRequest>, spec: object = {}): boolean {
  const request: CertificateSigningRequest = {
    apiVersion: "certificates.k8s.io/v1",
    kind: "CertificateSigningRequest",
    metadata: { name: "r" },
    spec: {
      request: encodeBase64(utf8("asked")),
      signerName: "kubernetes.io/kubelet-serving",
      usages: ["digital signature", "server auth"],
      username: "system:node:n1",
      groups: ["system:nodes", "system:authenticated"],
      ...spec,
    },
  };
  const own = node("n1", "10.0.0.1", "fd00::1", "10.0.0.2", "10.96.0.1", "kubernetes.default");
  const objects = [request, own, node("n2", "10.0.0.2"), service];
  const approver = servingApprover({ read: () => ({ ...usual, ...asked }) });
  return approver.plan(tableView(objects), "r", contextAt()).steps.length > 0;
}

it("a node's request for its own names and addresses is approved", () => {
  expect(isApproved({})).toBe(true);
  expect(isApproved({ addresses: ["10.0.0.1", "fd00:0:0:0:0:0:0:1"] })).toBe(true);
});

it.each<[string, Partial<CertificateRequest>, object?]>([
  ["comes from somebody else", {}, { username: "system:node:n2" }],
  ["comes from one who is no node", {}, { groups: [] }],
  ["is for an address that its node does not have", { addresses: ["10.0.0.3"] }],
  ["is for an address of another node", { addresses: ["10.0.0.2"] }],
  ["is for an address of a Service", { addresses: ["10.96.0.1"] }],
  ["is for a name that is not the node's", { dnsNames: ["kubernetes.default"] }],
  ["is for another signer", {}, { signerName: "kubernetes.io/legacy-unknown" }],
  ["is for a client", {}, { usages: ["client auth"] }],
])("a request that %s needs manual approval", (_what, asked, spec) => {
  expect(isApproved(asked, spec)).toBe(false);
});
