// CertificateSigningRequests and access reviews.
import assert from "node:assert/strict";
import type { V1CertificateSigningRequest } from "@kubernetes/client-node";
import { replace, supportsOperations } from "../framework/api-operations.ts";
import type { Tests } from "../framework/suite.ts";
import { kubectl, type TestContext } from "../framework/test-context.ts";

const signing = "certificatesigningrequests";
const requests = `/apis/certificates.k8s.io/v1/${signing}`;

/** A CSR for the client `conformance-client`; its private key was discarded. */
const pem = `-----BEGIN CERTIFICATE REQUEST-----
MIHXMH8CAQAwHTEbMBkGA1UEAwwSY29uZm9ybWFuY2UtY2xpZW50MFkwEwYHKoZI
zj0CAQYIKoZIzj0DAQcDQgAEFWDl5kiSgUxKaJcI4xOeb+NTMSZqSqbhGZoryq/T
vK2FSLDQX6B/WyFIk1lArtoNMGS4aT8jUk6vYEoD0O+2VKAAMAoGCCqGSM49BAMC
A0gAMEUCIQCXJBmfzDj15D/DrsSUAPDyjoOdIlERn2oqb6LUxJpQpgIgTnjU1/AG
9LyflH34FIB7dIfzED8aMTNhCciGD+huX7M=
-----END CERTIFICATE REQUEST-----
`;

const request = {
  spec: {
    request: Buffer.from(pem).toString("base64"),
    signerName: "kubernetes.io/kube-apiserver-client",
    usages: ["client auth"],
  },
};

function condition(type: string) {
  return { type, status: "True", reason: "Test", message: "Set by a test" };
}

const hasOperations = supportsOperations({
  at: "apis/certificates.k8s.io/v1",
  resource: signing,
  isNamespaced: false,
  object: request,
  status: { conditions: [condition("StatusUpdate")] },
});

/** Approval is a subresource, and the signer waits for it. */
async function canBeApproved(context: TestContext): Promise<void> {
  const name = `${context.namespace}-approved`;
  const { resources } = await context.read<{ resources: { name: string }[] }>("/apis/certificates.k8s.io/v1");
  assert.ok(resources.some((each) => each.name === `${signing}/approval`));
  await context.create(requests, { metadata: { name }, ...request });
  context.atEnd(() => context.remove(`${requests}/${name}`));
  const path = `${requests}/${name}`;
  const approval = await context.read<V1CertificateSigningRequest>(`${path}/approval`);
  assert.equal(approval.metadata?.name, name);
  const patched = await context.patch<V1CertificateSigningRequest>(`${path}/approval`, {
    metadata: { annotations: { patchedapproval: "true" } },
    status: { conditions: [condition("ApprovalPatch")] },
  });
  assert.ok(patched.status?.conditions?.some(({ type }) => type === "ApprovalPatch"));
  const approved = await replace<V1CertificateSigningRequest>(context, `${path}/approval`, (old) => ({
    ...old,
    status: { ...old.status, conditions: [...(old.status?.conditions ?? []), condition("Approved")] },
  }));
  assert.ok(approved.status?.conditions?.some(({ type }) => type === "Approved"));
  await context.eventually("the certificate", async () => {
    const { status } = await context.read<V1CertificateSigningRequest>(path);
    return (status?.certificate ?? "") !== "";
  });
}

export const tests: Tests = {
  "Certificates API should support CSR API operations": async (context) => {
    await hasOperations(context);
    await canBeApproved(context);
  },

  "SubjectReview should support SubjectReview API operations": async (context) => {
    const { namespace } = context;
    await context.create("serviceaccounts", { metadata: { name: "reader" } });
    const rbac = "rbac.authorization.k8s.io";
    const roles = `/apis/${rbac}/v1/namespaces/{namespace}`;
    const rules = [{ apiGroups: [""], resources: ["configmaps"], verbs: ["list"] }];
    await context.create(`${roles}/roles`, { metadata: { name: "reader" }, rules });
    await context.create(`${roles}/rolebindings`, {
      metadata: { name: "reader" },
      roleRef: { apiGroup: rbac, kind: "Role", name: "reader" },
      subjects: [{ kind: "ServiceAccount", name: "reader", namespace }],
    });
    const user = `system:serviceaccount:${namespace}:reader`;
    const mayList = (resource: string): Promise<boolean> =>
      kubectl(context.kubeconfig, ["--as", user, "get", resource, "-n", namespace]).then(
        () => true,
        () => false,
      );
    await context.eventually("the role to take effect", () => mayList("configmaps"));

    const reviews = [
      "/apis/authorization.k8s.io/v1/subjectaccessreviews",
      "/apis/authorization.k8s.io/v1/namespaces/{namespace}/localsubjectaccessreviews",
    ];
    for (const resource of ["configmaps", "secrets"]) {
      const isAllowed = await mayList(resource);
      assert.equal(isAllowed, resource === "configmaps");
      const spec = { user, resourceAttributes: { verb: "list", resource, namespace, version: "v1" } };
      for (const path of reviews) {
        const { status } = await context.create<{ status: { allowed: boolean } }>(path, { spec });
        assert.equal(status.allowed, isAllowed, `${path} about ${resource}`);
      }
    }
  },
};
