// Tests decoding of objects stored by an upstream API server: protobuf with read-time defaults, and v1beta1 CRDs.
// Unknown kinds must not be mistaken for empty objects.
import { must, utf8 } from "@keelson/base";
import { expect, test } from "vitest";
import { encodeProtobufObject } from "../protobuf/encode-protobuf.ts";
import { decodeStored } from "./decode-stored.ts";

const protobuf = (definition: string, object: Readonly<Record<string, unknown>>): Uint8Array =>
  must(encodeProtobufObject(definition, object), "the definition has a protobuf form");

test("protobuf of a built-in kind", () => {
  const job = {
    apiVersion: "batch/v1",
    kind: "Job",
    metadata: { name: "j", namespace: "n", creationTimestamp: "2026-01-02T03:04:05Z" },
    spec: { template: { metadata: { labels: { a: "b" } }, spec: { containers: [{ name: "c", image: "i" }] } } },
  };
  expect(decodeStored(protobuf("batch.v1.Job", job))).toMatchObject({ ok: true, object: job });
});

test("a definition of custom resources at v1beta1", () => {
  const stored = {
    apiVersion: "apiextensions.k8s.io/v1beta1",
    kind: "CustomResourceDefinition",
    metadata: { name: "widgets.example.com" },
    spec: {
      group: "example.com",
      names: { plural: "widgets", kind: "Widget" },
      scope: "Namespaced",
      version: "v1",
      versions: [{ name: "v1", served: true, storage: true }],
      validation: { openAPIV3Schema: { type: "object" } },
      subresources: { status: {} },
      additionalPrinterColumns: [{ name: "Size", type: "integer", JSONPath: ".spec.size" }],
      preserveUnknownFields: false,
      conversion: { strategy: "Webhook", webhookClientConfig: { url: "https://a" }, conversionReviewVersions: ["v1"] },
    },
  };
  const { ok, ...read } = decodeStored(utf8(JSON.stringify(stored)));
  expect(ok).toBe(true);
  expect(JSON.parse(JSON.stringify(read))).toEqual({
    object: {
      apiVersion: "apiextensions.k8s.io/v1",
      kind: "CustomResourceDefinition",
      metadata: stored.metadata,
      spec: {
        group: "example.com",
        names: stored.spec.names,
        scope: "Namespaced",
        conversion: {
          strategy: "Webhook",
          webhook: { clientConfig: { url: "https://a" }, conversionReviewVersions: ["v1"] },
        },
        versions: [
          {
            name: "v1",
            served: true,
            storage: true,
            schema: { openAPIV3Schema: { type: "object" } },
            subresources: { status: {} },
            additionalPrinterColumns: [{ name: "Size", type: "integer", jsonPath: ".spec.size" }],
          },
        ],
      },
    },
  });
});

test("what nobody knows", () => {
  const unknown = protobuf("core.v1.Pod", { apiVersion: "v1", kind: "Pod", metadata: {} });
  unknown.set(utf8("Pad"), Buffer.from(unknown).indexOf("Pod"));
  expect(decodeStored(unknown)).toMatchObject({ ok: false, isForeign: true });
  expect(decodeStored(utf8("plain text"))).toMatchObject({ ok: false, isForeign: false });
});
