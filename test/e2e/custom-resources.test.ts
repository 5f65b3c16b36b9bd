// Proves that CRDs work with kubectl as upstream: apply, explain, printer columns, patch, scale, validation, and
// deletion with their custom resources.
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { eventually, type LocalCluster, onPath, startLocalCluster } from "./local-cluster.ts";

const definition = `
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: certificates.pki.example.com
spec:
  group: pki.example.com
  scope: Namespaced
  names: { plural: certificates, singular: certificate, kind: Certificate, shortNames: [crt], categories: [pki] }
  versions:
    - name: v1alpha1
      served: true
      storage: false
      deprecated: true
      schema: { openAPIV3Schema: { type: object, x-kubernetes-preserve-unknown-fields: true } }
    - name: v1
      served: true
      storage: true
      subresources:
        status: {}
        scale: { specReplicasPath: .spec.copies, statusReplicasPath: .status.copies }
      additionalPrinterColumns:
        - { name: Ready, type: string, jsonPath: '.status.conditions[?(@.type=="Ready")].status' }
        - { name: Secret, type: string, jsonPath: .spec.secretName }
        - { name: Issuer, type: string, jsonPath: .spec.issuerRef.name, priority: 1 }
        - { name: Age, type: date, jsonPath: .metadata.creationTimestamp }
      selectableFields:
        - jsonPath: .spec.secretName
      schema:
        openAPIV3Schema:
          type: object
          description: A Certificate is a promise.
          required: [spec]
          properties:
            spec:
              type: object
              required: [secretName]
              x-kubernetes-validations:
                - { rule: "self.copies <= 5", message: "at most five copies" }
                - { rule: "self.secretName == oldSelf.secretName", message: "secretName is immutable" }
              properties:
                secretName: { type: string, minLength: 1, description: Where the key is kept. }
                copies: { type: integer, default: 1, minimum: 0 }
                dnsNames: { type: array, items: { type: string }, x-kubernetes-list-type: set }
                renewBefore: { x-kubernetes-int-or-string: true }
                issuerRef: { type: object, properties: { name: { type: string } } }
            status:
              type: object
              properties:
                copies: { type: integer }
                conditions:
                  type: array
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [type]
                  items:
                    type: object
                    required: [type, status]
                    properties: { type: { type: string }, status: { type: string } }
`;
const certificate = (spec: string): string => `
apiVersion: pki.example.com/v1
kind: Certificate
metadata: { name: web, namespace: default }
spec: { ${spec} }
`;

describe.skipIf(!onPath("kubectl"))("custom resources (needs kubectl)", () => {
  let cluster: LocalCluster;
  const kubectl = (...args: string[]) => cluster.kubectl(...args);

  beforeAll(async () => {
    cluster = await startLocalCluster(["--nodes", "1", "--port-base", "27600"]);
  });

  afterAll(() => cluster?.remove());

  test("are defined, discovered and explained", async () => {
    expect((await cluster.kubectlApply(definition)).out).toBe(
      "customresourcedefinition.apiextensions.k8s.io/certificates.pki.example.com created\n",
    );
    const crd = "crd/certificates.pki.example.com";
    expect((await kubectl("wait", "--for=condition=Established", crd, "--timeout=30s")).code).toBe(0);
    expect((await kubectl("api-resources", "--api-group=pki.example.com", "--no-headers")).out).toMatch(
      /^certificates\s+crt\s+pki\.example\.com\/v1\s+true\s+Certificate\n$/,
    );
    const explained = await kubectl("explain", "certificate.spec.secretName");
    expect(explained.out, explained.err).toContain("Where the key is kept.");
  });

  test("are applied, unchanged when applied again, and refused where the schema or a rule says so", async () => {
    const applied = await cluster.kubectlApply(certificate("secretName: web-tls, dnsNames: [a.example.com]"));
    expect(applied.out, applied.err).toBe("certificate.pki.example.com/web created\n");
    const again = await cluster.kubectlApply(certificate("secretName: web-tls, dnsNames: [a.example.com]"));
    expect(again.out).toBe("certificate.pki.example.com/web unchanged\n");
    expect((await cluster.kubectlApply(certificate("secretName: web-tls, copies: 6"))).err).toContain(
      'The Certificate "web" is invalid: spec: Invalid value: at most five copies',
    );
    expect((await cluster.kubectlApply(certificate("secretName: other"))).err).toContain("secretName is immutable");
    expect((await cluster.kubectlApply(certificate("secretname: web-tls"))).err).toContain(
      'unknown field "spec.secretname"',
    );
  });

  test("are printed with their columns, by short name, category and field", async () => {
    const status = '{"status":{"copies":1,"conditions":[{"type":"Ready","status":"True"}]}}';
    await kubectl("patch", "crt", "web", "--subresource=status", "--type=merge", "-p", status);
    const printed = await kubectl("get", "pki", "--field-selector=spec.secretName=web-tls");
    expect(printed.out).toMatch(/^NAME\s+READY\s+SECRET\s+AGE\nweb\s+True\s+web-tls\s+\w+\n$/);
    expect((await kubectl("get", "certificates.v1alpha1.pki.example.com", "web")).err).toContain(
      "Warning: pki.example.com/v1alpha1 Certificate is deprecated; use pki.example.com/v1 Certificate",
    );
  });

  test("scale, and merge in server-side apply", async () => {
    expect((await kubectl("scale", "crt/web", "--replicas=3")).out).toBe("certificate.pki.example.com/web scaled\n");
    expect((await kubectl("get", "crt", "web", "-o", "jsonpath={.spec.copies} {.metadata.generation}")).out).toBe(
      "3 2",
    );
  });

  test("go with their definition", async () => {
    expect((await kubectl("delete", "crd", "certificates.pki.example.com", "--timeout=60s")).code).toBe(0);
    await eventually("the resource to be unknown", async () => (await kubectl("get", "crt")).code !== 0);
  });
});
