// Proves that seeds of earlier releases give the same public key, and that anything else in a seed file is refused by name.
import { createPrng, utf8 } from "@keelson/base";
import { nkeyAuthenticator } from "nats";
import { expect, test } from "vitest";
import { createNatsUserKey, natsAuthenticator, natsUserKeyOf } from "./nkey.ts";

/** Of 32 zero bytes. */
const known = {
  seed: "SUAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAEQ",
  publicKey: "UA5WUJ54Z23KILLCUOUNAKTPBVZWKMQVO4O6EQ5GHLAERIMLLHNCTYM5",
};

test("a seed gives its public key, whatever surrounds it in the file", () => {
  expect(natsUserKeyOf(`\uFEFF${known.seed}\r\n`)).toEqual(known);
  const created = createNatsUserKey();
  expect(natsUserKeyOf(created.seed)).toEqual(created);
});

test("keys and signatures are those of the library", () => {
  const prng = createPrng("nonces");
  for (const { seed } of [known, ...Array.from({ length: 10 }, createNatsUserKey)]) {
    for (const nonce of [String(prng.below(2 ** 30)), "", undefined])
      expect(natsAuthenticator(seed)(nonce), seed).toEqual(nkeyAuthenticator(utf8(seed))(nonce));
  }
});

test.each(["", known.publicKey, known.seed.slice(0, -4), known.seed.replace("AAAA", "AABA")])(
  "%j is no seed",
  (text) => {
    expect(() => natsUserKeyOf(text)).toThrow(expect.objectContaining({ code: "local.bad-seed" }));
  },
);
