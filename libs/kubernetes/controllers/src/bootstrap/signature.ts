// The signature with which a joining node verifies cluster-info: a JWS with detached content (RFC 7515, appendix F).
// Clients recompute it and compare strings, so it must match upstream's byte for byte.
import { encodeBase64Url, utf8 } from "@keelson/base";

export type HmacSha256 = (key: Uint8Array, bytes: Uint8Array) => Uint8Array;

/** Signs with a bootstrap token's ID and secret. */
export function detachedSignature(
  content: string,
  { id, secret }: { readonly id: string; readonly secret: string },
  hmacSha256: HmacSha256,
): string {
  const header = encodeBase64Url(utf8(JSON.stringify({ alg: "HS256", kid: id })));
  const signed = utf8(`${header}.${encodeBase64Url(utf8(content))}`);
  return `${header}..${encodeBase64Url(hmacSha256(utf8(secret), signed))}`;
}
