// Proves that the bytes of a Secret reach a variable unchanged, or that the container is refused without showing them.
import { isUtf8 } from "node:buffer";
import type { Container } from "@keelson/api";
import { encodeBase64, utf8 } from "@keelson/base";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { type Environment, environmentOf } from "./environment.ts";

function environment(bytes: Uint8Array, container: Omit<Container, "name">): Environment {
  const secret = { metadata: {}, data: { A: encodeBase64(bytes), B: "Yg==" } };
  return environmentOf({
    pod: { metadata: {} },
    container: { name: "c", ...container },
    references: { configMap: () => undefined, secret: () => secret },
    services: new Map(),
    allocatable: {},
    hostIps: [],
    podIps: [],
  });
}

const envFrom = [{ secretRef: { name: "s" } }];
const byKey = (name: string, key: string) => ({ name, valueFrom: { secretKeyRef: { name: "s", key } } });
const replaceA = { name: "A", value: "" };

test("a value is passed byte for byte or refused, on every way from a Secret to a variable", async () => {
  const ways = [
    { name: "A", container: { envFrom } },
    { name: "X", container: { env: [byKey("X", "A")] } },
    { name: "X", container: { envFrom, env: [{ name: "X", value: "$(A)" }, replaceA] } },
  ];
  const tails = fc.oneof(fc.uint8Array({ maxLength: 4 }), fc.string({ unit: "binary" }).map(utf8));
  const seen = new Set<boolean>();
  const property = fc.property(fc.constantFrom("", "\uFEFF"), tails, fc.constantFrom(...ways), (bom, tail, way) => {
    const bytes = Uint8Array.of(...utf8(`${bom}hunter2`), ...tail);
    const found = environment(bytes, way.container);
    seen.add(found.ok);
    expect(found.ok).toBe(isUtf8(bytes) && !bytes.includes(0));
    if (found.ok) expect(utf8(found.variables.get(way.name) ?? "")).toEqual(bytes);
    else expect(found.message).not.toContain("hunter2");
  });
  await fc.assert(property);
  expect(seen.size).toBe(2);
});

test("the message names the variable, the key and the Secret", () => {
  expect(environment(Uint8Array.of(0xff), { env: [byKey("X", "A")] })).toEqual({
    ok: false,
    message:
      'environment variable "X" cannot be set: key "A" of secret "s" is not valid UTF-8; mount the value as a file instead',
  });
});

test("a binary key that no variable ends up with does no harm", () => {
  expect(environment(Uint8Array.of(0xff), { env: [byKey("X", "B")] }).ok).toBe(true);
  expect(environment(Uint8Array.of(0xff), { envFrom, env: [replaceA] }).ok).toBe(true);
});
