// Hashing, passwords and tokens. Deliberately slow operations run off the event loop.

/**
 * bcrypt costs: the algorithm's minimum, etcd's default, and the highest accepted in a stored hash (about four
 * seconds).
 */
export const bcryptCosts = { min: 4, usual: 10, max: 16 } as const;

/** SHA-256 over pieces. */
export interface Sha256 {
  update(bytes: Uint8Array): void;
  /** Returns the 32-byte digest; the object cannot be used afterwards. */
  digest(): Uint8Array;
}

/** Signs and checks JSON web tokens with one algorithm and one key pair. */
export interface TokenSigner {
  /** A compact JWT. Throws AppError `jwt.no-signing-key` when there is only a public key. */
  sign(claims: Readonly<Record<string, unknown>>): string;
  /** The claims of a token with exactly this algorithm and a good signature; expiry is the caller's to check. */
  verify(token: string): Readonly<Record<string, unknown>> | undefined;
}

export interface TokenSignerOptions {
  /** JOSE name: RS256 … PS512, ES256 …, EdDSA, HS256 …. */
  readonly algorithm: string;
  /** PEM, or for HS the secret itself. */
  readonly privateKey: string | undefined;
  readonly publicKey: string | undefined;
}

export interface Secrets {
  sha256(): Sha256;
  /** A salted, slow hash that includes its parameters. */
  hashPassword(password: string): Promise<Uint8Array>;
  /** False also for a hash of another kind. */
  passwordMatches(password: string, hash: Uint8Array): Promise<boolean>;
  /**
   * The expiry of a PEM certificate (the first of a chain), in ms since the epoch; undefined if it is not a
   * certificate.
   */
  certificateEndsMs(certificate: string): number | undefined;
  /** Whether the PEM private key matches the certificate; false if either is invalid. */
  isPair(certificate: string, key: string): boolean;
  /** Throws AppError `jwt.bad-key` when algorithm and keys do not fit. */
  tokenSigner(options: TokenSignerOptions): TokenSigner;
}

/** Parameters of a self-signed certificate, for servers whose clients do not verify it. */
export interface SelfSignedOrder {
  readonly organization: string;
  /** Names and addresses that it is for. */
  readonly hosts: readonly string[];
  readonly validMs: number;
}
