// A process's own certificates: generating a key and a certificate request for a CA, and reading the resulting
// certificate.
import type { SelfSignedOrder } from "./secrets.ts";

/** The certificate's subject and alternative names. */
export type OwnNames = {
  readonly commonName: string;
  readonly organizations: readonly string[];
  readonly dnsNames: readonly string[];
  readonly addresses: readonly string[];
};

export type CertificateFacts = {
  readonly commonName: string;
  readonly dnsNames: readonly string[];
  readonly addresses: readonly string[];
  readonly beginsMs: number;
  readonly endsMs: number;
};

export interface OwnCertificates {
  /** A new private key as PEM. */
  newKey(): string;
  /** A stable, non-secret id of the key: 64 hex digits. Undefined if the text is not a key. */
  keyId(key: string): string | undefined;
  /** A request (PKCS #10, PEM) for the key's certificate. */
  request(names: OwnNames, key: string): Promise<string>;
  /** Parses the first certificate in the PEM text; undefined if there is none. */
  read(certificate: string): CertificateFacts | undefined;
  /** A self-signed certificate and its key, both PEM. */
  selfSigned(order: SelfSignedOrder): Promise<{ readonly certificate: string; readonly key: string }>;
}

/**
 * Generates a key of a pod certificate's `keyType` (PKCS #8, PEM) and an empty certificate request for it (PKCS #10, DER in
 * base64). Rejects with AppError `pki.unknown-key-type`.
 */
export type NewPodKey = (keyType: string) => Promise<{ readonly key: string; readonly request: string }>;
