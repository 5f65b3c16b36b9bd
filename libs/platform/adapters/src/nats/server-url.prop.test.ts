// Proves that any user and password survive a URL, and that a malformed URL is rejected without being repeated.
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { parseServerUrl } from "./server-url.ts";

test("percent-encoded credentials are read exactly, and are no part of the address", async () => {
  const word = fc.string({ unit: "binary", minLength: 1 });
  const host = fc.constantFrom("nats", "127.0.0.1:4222", "[::1]:80");
  const property = fc.property(word, word, host, (user, pass, address) => {
    const [name, secret] = [user, pass].map(encodeURIComponent);
    expect(parseServerUrl(`tls://${name}:${secret}@${address}`)).toEqual({
      address,
      requiresTls: true,
      login: { user, pass },
    });
    expect(parseServerUrl(`${secret}@${address}`)).toEqual({ address, requiresTls: false, login: { token: pass } });
  });
  await fc.assert(property, { seed: 1 });
});

test.each(["nats://u:12/secret@host", "nats://u:secret%@host", "ws://u:secret@host", "nats://u:secret", ""])(
  "%j is rejected",
  (url) => {
    expect(() => parseServerUrl(url)).toThrow(/^a NATS URL has the form(?!.*secret)/);
  },
);
