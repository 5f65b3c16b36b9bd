// Proves that only who knows the token can vouch for the cluster: the signature of Kubernetes' bootstrap signer is accepted, and
// nothing that was changed on the way.
import { createHmac } from "node:crypto";
import { expect, test } from "vitest";
import { parseJoinToken } from "../api/join-token.ts";
import { isSigned } from "./discover.ts";

const token = parseJoinToken("abcdef.0123456789abcdef");

function signature(text: string, key: string, header: unknown = { alg: "HS256", kid: "abcdef" }): string {
  const head = Buffer.from(JSON.stringify(header)).toString("base64url");
  const proof = createHmac("sha256", key).update(`${head}.${Buffer.from(text).toString("base64url")}`);
  return `${head}..${proof.digest("base64url")}`;
}

test("a signature made with the token vouches for the text", () => {
  expect(isSigned("the authority", signature("the authority", "0123456789abcdef"), token)).toBe(true);
});

test("another text, key, token or method does not, and no noise either", () => {
  const good = signature("the authority", "0123456789abcdef");
  expect(isSigned("another authority", good, token)).toBe(false);
  expect(isSigned("the authority", signature("the authority", "fedcba9876543210"), token)).toBe(false);
  expect(isSigned("the authority", good, parseJoinToken("ghijkl.0123456789abcdef"))).toBe(false);
  const unsigned = signature("the authority", "0123456789abcdef", { alg: "none", kid: "abcdef" });
  expect(isSigned("the authority", unsigned, token)).toBe(false);
  for (const noise of [undefined, "", "..", "a.b.c", "%%..%%"]) expect(isSigned("x", noise, token)).toBe(false);
});
