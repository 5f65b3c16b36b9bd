// Tests that a node gets certificates for its own pod network and proxy, and no other client certificate.
import type { CertificateSigningRequest } from "@keelson/api";
import { encodeBase64, utf8 } from "@keelson/base";
import type { CertificateRequest } from "@keelson/ports";
import { expect, it } from "vitest";
import { contextAt, tableView } from "../../test/table-view.ts";
import { certificateApprover } from "./approving.ts";

function isApproved(asked: Partial<CertificateRequest>, spec: object = {}): boolean {
  const request: CertificateSigningRequest = {
    apiVersion: "certificates.k8s.io/v1",
    kind: "CertificateSigningRequest",
    metadata: { name: "r" },
    spec: {
      request: encodeBase64(utf8("asked")),
      signerName: "kubernetes.io/kube-apiserver-client",
      usages: ["digital signature", "client auth"],
      username: "system:node:n1",
      groups: ["system:nodes"],
      ...spec,
    },
  };
  const subject = { commonName: "system:pod-network:n1", organizations: ["system:pod-networks"] };
  const read = (): CertificateRequest => ({
    ...subject,
    dnsNames: [],
    addresses: [],
    emails: [],
    hasOtherNames: false,
    uris: [],
    ...asked,
  });
  const approver = certificateApprover({ authority: { read }, mayAsk: () => true });
  return approver.plan(tableView([request]), "r", contextAt()).steps.length > 0;
}

it("a node's requests for its pod network and its proxy are approved", () => {
  expect(isApproved({})).toBe(true);
  expect(isApproved({ commonName: "system:kube-proxy:n1", organizations: ["system:node-proxiers"] })).toBe(true);
});

it.each<[string, Partial<CertificateRequest>, object?]>([
  ["is for another node", { commonName: "system:pod-network:n2" }],
  ["is for the control planes' user", { commonName: "system:pod-network" }],
  ["is for another group", { organizations: ["system:node-proxiers"] }],
  ["is for a second group", { organizations: ["system:pod-networks", "admins"] }],
  ["has an alternative name", { dnsNames: ["n1"] }],
  ["is for a server", {}, { usages: ["client auth", "server auth"] }],
  ["does not come from a node", {}, { groups: [] }],
])("a request that %s is not approved", (_what, asked, spec) => {
  expect(isApproved(asked, spec)).toBe(false);
});
