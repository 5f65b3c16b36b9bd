// Proves that for every method of an external program, the definitions that protobufjs loads and the generated codecs
// of @keelson/wire read each other's messages alike, so that the generated types describe what callers get.
import fc from "fast-check";
import protobuf from "protobufjs/light.js";
import { expect, test } from "vitest";
import type { RpcMethod } from "@keelson/ports";
import { criv1, healthpb, kmsv2 } from "@keelson/wire";
import { externalApis } from "@keelson/wire/descriptors";
import { csi, deviceplugin, pluginregistration, podresources } from "@keelson/wire/plugins";
import { ProtoDefinitions } from "./definitions.ts";

const definitions = new ProtoDefinitions(externalApis);
const root = protobuf.Root.fromJSON(externalApis).resolveAll();
const methods = [
  criv1.RuntimeService,
  criv1.ImageService,
  kmsv2.KeyManagementService,
  healthpb.Health,
  csi.Node,
  deviceplugin.DevicePlugin,
  deviceplugin.Registration,
  pluginregistration.Registration,
  podresources.PodResourcesLister,
].flatMap((service) => Object.values(service) as RpcMethod<unknown, unknown>[]);

function messages(type: protobuf.Type): fc.Arbitrary<object> {
  const fields = type.fieldsArray.map((field): [string, fc.Arbitrary<unknown>] => {
    const value = values(field);
    if (field.map) return [field.name, fc.dictionary(fc.constantFrom("a", "", "__proto__", "toString"), value)];
    return [field.name, field.repeated ? fc.array(value, { maxLength: 2 }) : value];
  });
  return fc.record(Object.fromEntries(fields), { requiredKeys: [] });
}

function values(field: protobuf.Field): fc.Arbitrary<unknown> {
  if (field.resolvedType instanceof protobuf.Type) return messages(field.resolvedType);
  // Also values that a newer runtime knows and this definition does not.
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

test.each(methods.map((method) => [method.path, method] as const))("%s", (path, generated) => {
  const loaded = definitions.method<unknown, unknown>(path);
  expect(loaded).toMatchObject({ requestStream: generated.requestStream, responseStream: generated.responseStream });
  const { resolvedRequestType, resolvedResponseType } = root.lookup(path.replaceAll("/", ".")) as protobuf.Method;
  const calls = fc.tuple(
    messages(resolvedRequestType as protobuf.Type),
    messages(resolvedResponseType as protobuf.Type),
  );
  fc.assert(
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
  const bytes = definitions.method<criv1.ImageStatusRequest, unknown>(ImageStatus.path).encodeRequest(request);
  expect(ImageStatus.decodeRequest(bytes).image?.image).toBe("nginx");
});
