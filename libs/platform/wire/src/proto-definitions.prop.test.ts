// Proves that the codecs that protobufjs builds and the generated ones read each other's messages alike, so that the
// generated types describe what callers get from either.
import * as fc from "fast-check";
import protobuf from "protobufjs/light.js";
import { expect, test } from "vitest";
import type { RpcMethod } from "@keelson/ports";
import { criv1, ProtoDefinitions } from "./external.ts";
import { etcdserverpb, WireError } from "./mod.ts";
import { etcdApi } from "./reflection.ts";

const definitions = new ProtoDefinitions(etcdApi);
const root = protobuf.Root.fromJSON(etcdApi).resolveAll();
const methods = [etcdserverpb.Lease, etcdserverpb.Cluster, etcdserverpb.Auth, etcdserverpb.Maintenance].flatMap(
  (service) => Object.values(service) as RpcMethod<unknown, unknown>[],
);

function messages(type: protobuf.Type): fc.Arbitrary<object> {
  const fields = type.fieldsArray.map((field): [string, fc.Arbitrary<unknown>] => {
    const value = values(field);
    return [field.name, field.repeated ? fc.array(value, { maxLength: 2 }) : value];
  });
  return fc.record(Object.fromEntries(fields), { requiredKeys: [] });
}

function values(field: protobuf.Field): fc.Arbitrary<unknown> {
  if (field.resolvedType instanceof protobuf.Type) return messages(field.resolvedType);
  // Also values that a newer peer knows and this definition does not.
  if (field.resolvedType instanceof protobuf.Enum) return fc.nat(9);
  const isSigned = field.type.startsWith("int");
  if (field.options?.["jstype"] === "JS_STRING")
    return isSigned ? fc.bigInt(-(2n ** 63n), 2n ** 63n - 1n) : fc.bigInt(0n, 2n ** 64n - 1n);
  if (field.long) return isSigned ? fc.maxSafeInteger() : fc.maxSafeNat();
  if (field.type === "string") return fc.string({ unit: "grapheme", maxLength: 4 });
  if (field.type === "bytes") return fc.uint8Array({ maxLength: 4 });
  if (field.type === "bool") return fc.boolean();
  return isSigned ? fc.integer() : fc.nat();
}

test.each(methods.map((method) => [method.path, method] as const))("%s", async (path, generated) => {
  const loaded = definitions.method<unknown, unknown>(path);
  const { resolvedRequestType, resolvedResponseType } = root.lookup(path.replaceAll("/", ".")) as protobuf.Method;
  const calls = fc.tuple(
    messages(resolvedRequestType as protobuf.Type),
    messages(resolvedResponseType as protobuf.Type),
  );
  await fc.assert(
    fc.property(calls, ([request, response]) => {
      const expected = generated.decodeRequest(generated.encodeRequest(request));
      expect(generated.decodeRequest(Uint8Array.from(loaded.encodeRequest(request)))).toEqual(expected);
      const bytes = generated.encodeResponse(response);
      expect(loaded.decodeResponse(bytes)).toEqual(generated.decodeResponse(bytes));
    }),
    { seed: 1, numRuns: 25 },
  );
});

test("a nested message may be given as its bytes", () => {
  const { ImageStatus } = criv1.ImageService;
  const request = { image: criv1.ImageSpec.encode({ image: "nginx" }) };
  expect(ImageStatus.decodeRequest(ImageStatus.encodeRequest(request)).image?.image).toBe("nginx");
});

test("any text is a key of a map", () => {
  const annotations = Object.fromEntries(["a", "", "__proto__", "toString"].map((key) => [key, `of ${key}`]));
  const decoded = criv1.ImageSpec.decode(criv1.ImageSpec.encode({ annotations }));
  expect(Object.entries(decoded.annotations)).toEqual(Object.entries(annotations));
});

test("arbitrary bytes decode or throw WireError", async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 60 }), (bytes) => {
      try {
        criv1.ContainerConfig.decode(bytes);
      } catch (error) {
        expect(error).toBeInstanceOf(WireError);
      }
    }),
  );
});
