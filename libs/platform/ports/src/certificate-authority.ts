// Signs certificate requests (PKCS #10). The caller decides what a certificate may contain; this port only parses and
// signs.

/** The subject and alternative names in a request. */
export type CertificateRequest = {
  readonly commonName: string;
  readonly organizations: readonly string[];
  /** The request names more than these fields show: a second common name, another attribute, or another kind of alternative name. */
  readonly hasOtherNames: boolean;
  readonly dnsNames: readonly string[];
  readonly addresses: readonly string[];
  readonly emails: readonly string[];
  readonly uris: readonly string[];
};

export type CertificateOrder = {
  /** PEM. The certificate gets its public key, the names that `read` returns, and attributes that name no user, such as a country. */
  readonly request: string;
  /** As in a CertificateSigningRequest: `digital signature`, `client auth`, …. */
  readonly usages: readonly string[];
  readonly notBeforeMs: number;
  /** Capped at the expiry of the CA's certificate. */
  readonly notAfterMs: number;
};

export interface CertificateAuthority {
  /** Throws AppError `certificate.bad-request` if the request is malformed or its signature is invalid. */
  read(request: string): CertificateRequest;
  /**
   * Returns a PEM certificate. Throws AppError `certificate.no-authority` if the CA's certificate and key do not match.
   */
  issue(order: CertificateOrder): string;
}
