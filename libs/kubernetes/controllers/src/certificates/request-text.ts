// Extracts and parses the PKCS#10 request in a CertificateSigningRequest.
import type { CertificateSigningRequest } from "@keelson/api";
import { AppError, decodeBase64Loose, strictText } from "@keelson/base";
import type { CertificateAuthority, CertificateRequest } from "@keelson/ports";

/** PEM; empty if the request cannot be decoded. */
export function textOf({ spec }: CertificateSigningRequest): string {
  const bytes = decodeBase64Loose(spec.request);
  return (bytes === undefined ? undefined : strictText(bytes)) ?? "";
}

/** Returns an error message if the text is not a valid request. */
export function readRequest(ca: Pick<CertificateAuthority, "read">, text: string): CertificateRequest | string {
  try {
    return ca.read(text);
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    return error.message;
  }
}
