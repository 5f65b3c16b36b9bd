// Tests that CSR validation matches upstream's, including the messages.
import { encodeBase64, utf8 } from "@keelson/base";
import { expect, it } from "vitest";
import { nodeRequests } from "../../../testing/certificates.ts";
import type { CertificateSigningRequest } from "../../gen/certificates-v1.ts";
import { validateApproval, validateCertificateRequest, validateIssuance } from "./certificate-signing-request.ts";
import { Problems } from "../../validation/problems.ts";

function problemsOf(spec: Partial<CertificateSigningRequest["spec"]>): readonly string[] {
  const problems = new Problems();
  const request = encodeBase64(utf8(nodeRequests.n1));
  const sound = { request, signerName: "example.com/web", usages: ["client auth"] };
  validateCertificateRequest({ metadata: {}, spec: { ...sound, ...spec } }, problems);
  return problems.found.map(({ field, message }) => `${field}: ${message}`);
}

it("a request names a signer, usages that exist and a time that is worth it", () => {
  expect(problemsOf({ expirationSeconds: 600 })).toEqual([]);
  expect(problemsOf({ usages: [] })).toEqual(["spec.usages: Required value: usages must be provided"]);
  expect(problemsOf({ usages: ["any", "all", "any"] })).toEqual([
    expect.stringContaining('spec.usages[1]: Unsupported value: "all"'),
    'spec.usages[2]: Duplicate value: "any"',
  ]);
  expect(problemsOf({ expirationSeconds: 599 })).toEqual([expect.stringContaining("less than 600 seconds")]);
  expect(problemsOf({ request: "eA==" })).toEqual([
    'spec.request: Invalid value: "eA==": PEM block type must be CERTIFICATE REQUEST',
  ]);
  expect(problemsOf({ signerName: "web" })).toEqual([
    expect.stringContaining("must be a fully qualified domain and path"),
  ]);
  expect(problemsOf({ signerName: "kubernetes.io/legacy-unknown" })).toEqual([
    expect.stringContaining("the legacy signerName is not allowed via this API version"),
  ]);
});

it("what is said about a request stays, is said once, and is not both yes and no", () => {
  type Condition = NonNullable<NonNullable<CertificateSigningRequest["status"]>["conditions"]>[number];
  const said = (...conditions: readonly (readonly [string, string])[]): CertificateSigningRequest => ({
    metadata: {},
    spec: { request: "", signerName: "example.com/web" },
    status: { conditions: conditions.map(([type, status]): Condition => ({ type, status })) },
  });
  const problemsFrom = (
    rules: typeof validateApproval,
    old: CertificateSigningRequest,
    next: CertificateSigningRequest,
  ): readonly string[] => {
    const problems = new Problems();
    rules(next, old, problems);
    return problems.found.map(({ field, message }) => `${field}: ${message}`);
  };
  const approved = said(["Approved", "True"]);
  expect(problemsFrom(validateApproval, said(), approved)).toEqual([]);
  expect(problemsFrom(validateApproval, approved, said(["Approved", "True"], ["Denied", "True"]))).toEqual([
    'status.conditions: Invalid value: "Denied": Approved and Denied conditions are mutually exclusive',
  ]);
  expect(problemsFrom(validateApproval, said(), said(["Approved", "False"]))).toEqual([
    'status.conditions[0].status: Unsupported value: "False": supported values: "True"',
  ]);
  expect(problemsFrom(validateApproval, approved, said())).toEqual([
    'status.conditions: Forbidden: updates may not remove a condition of type "Approved"',
  ]);
  expect(problemsFrom(validateIssuance, said(), approved)).toEqual([
    'status.conditions: Forbidden: updates may not add a condition of type "Approved"',
  ]);
  expect(problemsFrom(validateIssuance, approved, said(["Approved", "True"], ["Failed", "True"]))).toEqual([]);
});
