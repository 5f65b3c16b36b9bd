// Proves that keys are taken as OpenSSL and kubeadm write them, that weak ones are refused at once, and that tokens name the
// algorithm that the keys have.
import { generateKeyPairSync } from "node:crypto";
import { expect, test } from "vitest";
import { createJwtKeys } from "./jwt-keys.ts";

const pem = { type: "pkcs8", format: "pem" } as const;
const parameters = "-----BEGIN EC PARAMETERS-----\nBggqhkjOPQMBBw==\n-----END EC PARAMETERS-----\n";

test("a key behind its parameters signs what others verify", async () => {
  const { privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
  const text = `${parameters}${privateKey.export({ type: "sec1", format: "pem" }).toString()}`;
  const keys = createJwtKeys(text, [text]);
  expect(keys.algorithms).toEqual(["ES256"]);
  expect(await createJwtKeys(undefined, [text]).verify(await keys.sign({ sub: "a" }))).toEqual({ sub: "a" });
});

test("an RSA key under 2,048 bits is refused before anything is signed", () => {
  const key = (modulusLength: number): string =>
    generateKeyPairSync("rsa", { modulusLength }).privateKey.export(pem).toString();
  expect(() => createJwtKeys(key(1024), [])).toThrow("a service account key has 1024 bits; RSA needs 2048");
  expect(createJwtKeys(key(2048), []).algorithms).toEqual(["RS256"]);
});
