// The API server cannot call a server if all certificates in the `caBundle` have expired, whichever kind of object has that bundle.
import type { JsonObject } from "@keelson/api";
import { caCertificate } from "@keelson/api/testing/certificates";
import { decodeBase64Loose, emptyBytes, encodeBase64, utf8 } from "@keelson/base";
import { expect, test } from "vitest";
import { type Case, inputOf, rootsOf } from "../../testing/cases.ts";
import { app, object } from "../../testing/objects.ts";
import { diagnose } from "../diagnose.ts";

/** Returns the test certificate with its end moved from 2126 to 2027. The model checks no signature. */
function expiredCertificate(): string {
  const bytes = Uint8Array.from(decodeBase64Loose(caCertificate.replace(/-----.+-----|\n/g, "")) ?? emptyBytes);
  bytes.set(utf8("2027"), String.fromCharCode(...bytes).indexOf("21261202"));
  return `-----BEGIN CERTIFICATE-----\n${encodeBase64(bytes)}\n-----END CERTIFICATE-----\n`;
}

const expired = expiredCertificate();
const client = (bundle: string): JsonObject => ({
  service: { namespace: "shop", name: "api", port: 80 },
  caBundle: encodeBase64(utf8(bundle)),
});
const webhook = (bundle: string, failurePolicy = "Fail") =>
  object("ValidatingWebhookConfiguration", "check", {
    webhooks: [{ name: "check.test", failurePolicy, clientConfig: client(bundle) }],
  });
const definition = object("CustomResourceDefinition", "widgets.example.com", {
  spec: {
    group: "example.com",
    names: { plural: "widgets", kind: "Widget" },
    versions: [{ name: "v1" }, { name: "v2" }],
    conversion: { strategy: "Webhook", webhook: { clientConfig: client(expired) } },
  },
});
const distrusts = (name: string): string => `CertificateInvalid ${name} trusts only certificates that have expired`;

test.for<Case>([
  ["an expired certificate", [webhook(expired)], distrusts("validatingwebhookconfiguration/check")],
  ["a valid certificate", [webhook(caCertificate)]],
  ["an expired certificate before its successor", [webhook(expired + caCertificate)]],
  ["an expired certificate after its successor", [webhook(caCertificate + expired)]],
  ["nothing, which means the system's roots", [webhook("")]],
  ["an expired certificate, for a webhook that fails open", [webhook(expired, "Ignore")]],
  [
    "an expired certificate, for an aggregated API",
    [object("APIService", "v1.example.org", { spec: client(expired) })],
    distrusts("apiservice/v1.example.org"),
  ],
  ["an expired certificate, for a conversion", [definition], distrusts("customresourcedefinition/widgets.example.com")],
])("a bundle with %s", ([, parts, ...roots]) => expect(rootsOf([app("api"), ...parts])).toEqual(roots));

test("the finding names the field, and the time at which the certificate expired", () => {
  const { findings } = diagnose(inputOf([app("api"), webhook(expired)]), { type: "all" });
  expect(findings).toMatchObject([
    { field: { path: "webhooks[check.test].clientConfig.caBundle" }, sinceMs: Date.parse("2027-12-02T11:24:16Z") },
    { reason: "WebhookFailed" },
  ]);
});
