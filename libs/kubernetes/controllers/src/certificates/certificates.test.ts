// Tests which approved CSRs are signed, why signers fail the others, and when CSRs are deleted.
import type { CertificateSigningRequest, Plan } from "@keelson/api";
import { AppError, decodeBase64Loose, encodeBase64, strictText, utf8 } from "@keelson/base";
import type { CertificateAuthority, CertificateOrder, CertificateRequest } from "@keelson/ports";
import { describe, expect, it } from "vitest";
import { contextAt, noon, tableView } from "../../test/table-view.ts";
import { certificateApprover } from "./approving.ts";
import { certificateRequestCleaner } from "./cleaner.ts";
import { signerRules } from "./signers.ts";
import { certificateSigner } from "./signing.ts";

const nothing: CertificateRequest = {
  commonName: "jane",
  organizations: [],
  dnsNames: [],
  addresses: [],
  emails: [],
  hasOtherNames: false,
  uris: [],
};
const node: CertificateRequest = { ...nothing, commonName: "system:node:n1", organizations: ["system:nodes"] };
const hours = 3_600_000;

const client = "kubernetes.io/kube-apiserver-client";
const approved = { type: "Approved", status: "True", lastUpdateTime: new Date(noon).toISOString() };

function requestFor(spec: object, status: object = { conditions: [approved] }): CertificateSigningRequest {
  return {
    apiVersion: "certificates.k8s.io/v1",
    kind: "CertificateSigningRequest",
    metadata: { name: "r", uid: "R", creationTimestamp: new Date(noon).toISOString() },
    spec: { request: encodeBase64(utf8("asked")), signerName: client, usages: ["client auth"], ...spec },
    status,
  };
}

describe("an approved request", () => {
  const orders: CertificateOrder[] = [];
  const ca: CertificateAuthority = {
    read: (text) => {
      if (text !== "asked") throw new AppError("certificate.bad-request", "PEM block type must be CERTIFICATE REQUEST");
      return nothing;
    },
    issue: (order) => {
      orders.push(order);
      return "issued";
    },
  };
  const signer = certificateSigner({ authorities: new Map([[client, ca]]), validMs: 8760 * hours });
  const plan = (request: CertificateSigningRequest): Plan => signer.plan(tableView([request]), "r", contextAt());
  const statusOf = (request: CertificateSigningRequest): CertificateSigningRequest["status"] => {
    const action = plan(request).steps.flat()[0];
    return action?.verb === "update" ? (action.object as CertificateSigningRequest).status : undefined;
  };

  it("gets its certificate, which holds as long as was asked for, at most as long as others", () => {
    const status = statusOf(requestFor({}));
    expect(strictText(decodeBase64Loose(status?.certificate ?? "") ?? new Uint8Array(0))).toBe("issued");
    expect(status?.conditions).toEqual([approved]);
    for (const expirationSeconds of [3600, 60, 10 ** 9]) statusOf(requestFor({ expirationSeconds }));
    const held = orders.map(({ notBeforeMs, notAfterMs }) => [
      (notBeforeMs - noon) / 60_000,
      (notAfterMs - noon) / hours,
    ]);
    expect(held).toEqual([
      [-5, 8760 - 5 / 60],
      [-5, 1],
      [-5, 1 / 6],
      [-5, 8760 - 5 / 60],
    ]);
  });

  it("fails with the reason when its signer does not take it, or it is none", () => {
    const reasonOf = (spec: object): unknown => statusOf(requestFor(spec))?.conditions?.at(-1);
    const failed = { type: "Failed", status: "True", reason: "SignerValidationFailure" };
    const message = "invalid usage for client certificate: server auth";
    expect(reasonOf({ usages: ["server auth"] })).toMatchObject({ ...failed, message });
    expect(reasonOf({ request: "eA==" })).toMatchObject({ message: "PEM block type must be CERTIFICATE REQUEST" });
  });

  it("is left alone while it is denied, failed or issued, and by signers of others", () => {
    const statuses = [
      {},
      { conditions: [approved, { type: "Denied", status: "True" }] },
      { conditions: [approved, { type: "Failed", status: "True" }] },
      { conditions: [approved], certificate: "eA==" },
    ];
    for (const status of statuses) expect(plan(requestFor({}, status)).steps).toEqual([]);
    expect(plan(requestFor({ signerName: "example.com/web" })).steps).toEqual([]);
  });

  it("is tried again when the authority cannot sign", () => {
    const broken: CertificateAuthority = {
      read: () => nothing,
      issue: () => {
        throw new AppError("certificate.no-authority", "no certificates can be signed");
      },
    };
    const other = certificateSigner({ authorities: new Map([[client, broken]]), validMs: hours });
    const found = other.plan(tableView([requestFor({})]), "r", contextAt());
    expect(found).toMatchObject({ steps: [], wakeAtMs: noon + 60_000, events: [{ reason: "SigningFailed" }] });
  });
});

describe("a node's request for itself", () => {
  const spec = {
    signerName: "kubernetes.io/kube-apiserver-client-kubelet",
    usages: ["digital signature", "client auth"],
    username: "system:node:n1",
  };
  const planFor = (more: object, held: readonly string[], asked: CertificateRequest = node): Plan => {
    const mayAsk = (_request: unknown, right: string): boolean | undefined =>
      held.includes("unknown") ? undefined : held.includes(right);
    const approver = certificateApprover({ authority: { read: () => asked }, mayAsk });
    return approver.plan(tableView([requestFor({ ...spec, ...more }, {})]), "r", contextAt());
  };

  it("is approved when the node has the right to ask, for itself or for others", () => {
    expect(planFor({}, ["selfnodeclient"]).steps.flat()).toMatchObject([
      {
        subresource: "approval",
        object: { status: { conditions: [{ type: "Approved", status: "True", reason: "AutoApproved" }] } },
      },
    ]);
    expect(planFor({ username: "admin" }, ["selfnodeclient"]).steps).toEqual([]);
    expect(planFor({ username: "system:bootstrap:x" }, ["nodeclient"]).steps).toHaveLength(1);
  });

  it("waits for people when it is anything else", () => {
    expect(planFor({}, [])).toEqual({ steps: [], why: "" });
    expect(planFor({ usages: ["server auth"] }, ["selfnodeclient"]).steps).toEqual([]);
    expect(planFor({}, ["selfnodeclient"], nothing).steps).toEqual([]);
    expect(planFor({ signerName: client }, ["selfnodeclient"]).steps).toEqual([]);
  });

  it("is looked at again while it is not known who may ask", () => {
    expect(planFor({}, ["unknown"])).toMatchObject({ steps: [], wakeAtMs: noon + 1000 });
  });
});

describe("the signer", () => {
  const digital = ["digital signature", "key encipherment"];
  const wrongNode = { ...node, commonName: "n1" };
  it.each<[string, CertificateRequest, readonly string[], string | undefined]>([
    ["kube-apiserver-client", nothing, [...digital, "client auth"], undefined],
    ["kube-apiserver-client", nothing, digital, "missing required usage for client certificate: client auth"],
    ["kube-apiserver-client-kubelet", node, [...digital, "client auth"], undefined],
    ["kube-apiserver-client-kubelet", node, ["digital signature", "client auth"], undefined],
    ["kube-apiserver-client-kubelet", nothing, [], "subject organization is not system:nodes"],
    ["kube-apiserver-client-kubelet", { ...node, dnsNames: ["a"] }, [], "DNS subjectAltNames are not allowed"],
    ["kube-apiserver-client-kubelet", { ...node, addresses: ["::1"] }, [], "IP subjectAltNames are not allowed"],
    ["kube-apiserver-client-kubelet", wrongNode, [], "subject common name does not begin with system:node:"],
    [
      "kube-apiserver-client-kubelet",
      node,
      ["server auth"],
      "usages did not match [client auth digital signature key encipherment]",
    ],
    ["kubelet-serving", { ...node, addresses: ["10.0.0.1"] }, [...digital, "server auth"], undefined],
    ["kubelet-serving", node, [...digital, "server auth"], "DNS or IP subjectAltName is required"],
    ["kubelet-serving", { ...node, dnsNames: ["n"], uris: ["a:b"] }, [], "URI subjectAltNames are not allowed"],
    ["legacy-unknown", nothing, [], undefined],
  ])("%s says of %j with %j: %s", (name, request, usages, expected) => {
    expect(signerRules[`kubernetes.io/${name}`]?.(request, usages)).toBe(expected);
  });
});

it("requests go an hour after they were decided, a day after they were forgotten", () => {
  const goes = (status: object, afterHours: number): boolean =>
    certificateRequestCleaner.plan(tableView([requestFor({}, status)]), "r", contextAt(noon + afterHours * hours)).steps
      .length > 0;
  const issued = { conditions: [approved], certificate: "eA==" };
  const denied = { conditions: [{ ...approved, type: "Denied" }] };
  expect([goes(issued, 0.9), goes(issued, 1), goes(denied, 0.9), goes(denied, 1)]).toEqual([false, true, false, true]);
  expect([goes({}, 23), goes({}, 24), goes({ conditions: [approved] }, 100)]).toEqual([false, true, false]);
});
