// Proves that cluster-info is accepted only with a signature made with the token, as Kubernetes' bootstrap signer makes
// it, and is rejected when it was modified in transit.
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

test("a signature made with the token is accepted", () => {
  expect(isSigned("the CA", signature("the CA", "0123456789abcdef"), token)).toBe(true);
});

test("a different text, key, token or algorithm is rejected, and so is garbage", () => {
  const good = signature("the CA", "0123456789abcdef");
  expect(isSigned("another CA", good, token)).toBe(false);
  expect(isSigned("the CA", signature("the CA", "fedcba9876543210"), token)).toBe(false);
  expect(isSigned("the CA", good, parseJoinToken("ghijkl.0123456789abcdef"))).toBe(false);
  const unsigned = signature("the CA", "0123456789abcdef", { alg: "none", kid: "abcdef" });
  expect(isSigned("the CA", unsigned, token)).toBe(false);
  for (const noise of [undefined, "", "..", "a.b.c", "%%..%%"]) expect(isSigned("x", noise, token)).toBe(false);
});
