// Proves with real requests and a real CA that an approver takes only the exact subject that it expects, and that a certificate
// names the user and the groups that were checked.
import { X509Certificate } from "node:crypto";
import { createCertificateAuthority } from "@keelson/adapters";
import { createPrng } from "@keelson/base";
import { createCa } from "@keelson/pki";
import { expect, test } from "vitest";
import { certificateApprover } from "../../libs/kubernetes/controllers/src/certificates/approving.ts";
import { servingApprover } from "../../libs/kubernetes/controllers/src/certificates/serving-approving.ts";
import { contextAt, tableView } from "../../libs/kubernetes/controllers/test/table-view.ts";
import { element, generateSubject, requestFor, subjectOf } from "../parity/identity/subjects.ts";

const ca = await createCa("ca");
const authority = createCertificateAuthority({ certificate: () => ca.certificate, key: () => ca.key });
const kubelet = { username: "system:node:n1", groups: ["system:nodes"] };

const requesters = {
  "a join token": {
    subject: "O=system:nodes/CN=system:node:n1",
    spec: { signerName: "kubernetes.io/kube-apiserver-client-kubelet", username: "system:bootstrap:abcdef" },
  },
  "a kubelet, for its pod network": {
    subject: "O=system:pod-networks/CN=system:pod-network:n1",
    spec: { signerName: "kubernetes.io/kube-apiserver-client", ...kubelet },
  },
  "a kubelet, for its server": {
    subject: "O=system:nodes/CN=system:node:n1",
    spec: { signerName: "kubernetes.io/kubelet-serving", usages: ["digital signature", "server auth"], ...kubelet },
  },
};

/** The attribute of a request that asks for these alternative names. */
function alternativeNames(...names: Buffer[]): Buffer {
  const extension = element(0x30, element(6, Buffer.of(0x55, 0x1d, 0x11)), element(4, element(0x30, ...names)));
  const extensionRequest = element(6, Buffer.from("2a864886f70d01090e", "hex"));
  return element(0x30, extensionRequest, element(0x31, element(0x30, extension)));
}

function isApproved(request: string, spec: object): boolean {
  const view = tableView([
    {
      apiVersion: "certificates.k8s.io/v1",
      kind: "CertificateSigningRequest",
      metadata: { name: "r" },
      spec: { request: btoa(request), usages: ["digital signature", "client auth"], ...spec },
    },
    { apiVersion: "v1", kind: "Node", metadata: { name: "n1" }, status: { addresses: [{ address: "n1" }] } },
  ] as never);
  const approvers = [certificateApprover({ authority, mayAsk: () => true }), servingApprover(authority)];
  return approvers.some((approver) => approver.plan(view, "r", contextAt()).steps.length > 0);
}

test.each(Object.entries(requesters))("%s gets only the exact subject approved", (_who, { subject, spec }) => {
  const names = "usages" in spec ? [alternativeNames(element(0x82, Buffer.from("n1")))] : [];
  const ask = (text: string, ...more: Buffer[]): string => requestFor(subjectOf(text), ...names, ...more);
  expect(isApproved(ask(subject), spec)).toBe(true);
  const others = [
    ...["CN=alice", "CN=", "O=admins", "OU=admins", "UID=1"].flatMap((part) => [
      ask(`${subject}/${part}`),
      ask(`${part}/${subject}`),
    ]),
    ask(`${subject}\0`),
    ask(subject, alternativeNames(element(0x82, Buffer.from("kubernetes")))),
    ask(subject, alternativeNames(element(0x88, Buffer.of(0x55, 4)))),
    // Only the first block counts.
    ask("CN=alice") + ask(subject),
  ];
  expect(others.map((request) => isApproved(request, spec))).toEqual(others.map(() => false));
});

test("OpenSSL finds in a certificate the one user and the groups that its request was read to have", () => {
  const prng = createPrng(1);
  let signed = 0;
  for (let index = 0; index < 200; index++) {
    const subject = [...generateSubject(prng), [["UID", "1"]]] as const;
    const isValid = subject.flat().every(([, , encoding]) => encoding !== "printable" && encoding !== "ia5");
    if (!isValid) continue;
    const request = requestFor(subject);
    const valuesOf = (type: string) => subject.flat().flatMap(([its, value]) => (its === type ? [value] : []));
    const commonName = valuesOf("CN").at(-1) ?? "";
    expect(authority.read(request)).toMatchObject({ commonName, organizations: valuesOf("O") });
    const issued = authority.issue({ request, usages: [], notBeforeMs: Date.now(), notAfterMs: Date.now() + 1_000 });
    const { CN = "", O = [], OU: _unit, C: _country, ...rest } = new X509Certificate(issued).toLegacyObject().subject;
    expect([CN, [O].flat(), { ...rest }]).toEqual([commonName, valuesOf("O"), {}]);
    signed++;
  }
  expect(signed).toBeGreaterThan(100);
});
