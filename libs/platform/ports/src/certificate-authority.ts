// Signs certificate requests (PKCS #10). The caller decides what a certificate may contain; this port only parses and
// signs.

/** The subject and alternative names in a request. */
export type CertificateRequest = {
  readonly commonName: string;
  readonly organizations: readonly string[];
  readonly dnsNames: readonly string[];
  readonly addresses: readonly string[];
  readonly emails: readonly string[];
  readonly uris: readonly string[];
};

export type CertificateOrder = {
  /** PEM. Only the subject, alternative names and public key are taken from it. */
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
