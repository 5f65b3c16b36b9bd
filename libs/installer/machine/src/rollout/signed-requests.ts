// A request to an agent can make it run code as root, so the key of the cluster CA signs each one. A certificate would not do:
// any user who can approve a CertificateSigningRequest can get one, but no API request yields this signature. It covers the
// machine's name and a challenge that is valid once, so it cannot be replayed, there or elsewhere.
import { createHash, createPublicKey, sign, verify } from "node:crypto";

export const digestHeader = "keelson-digest";
export const signatureHeader = "keelson-signature";

export const paths = {
  /** Needs no signature. */
  challenge: "/v1/challenge",
  /** Asks a control plane for the files that some of its flags name. */
  getFiles: "/v1/get-files",
  /** Sends the files that a request lists. */
  putFiles: "/v1/put-files",
  inspect: "/v1/inspect",
  package: "/v1/package",
  prepare: "/v1/prepare",
  start: "/v1/start",
  /** Lists the machine's processes with their roles. */
  processes: "/v1/processes",
  /** Kills one of them. */
  kill: "/v1/kill",
  /** Restarts a killed process before its hold has run out. */
  endHold: "/v1/end-hold",
} as const;

/** `digest`: the SHA-256 of the body. */
export type Claim = {
  readonly machine: string;
  readonly challenge: string;
  readonly path: string;
  readonly digest: string;
};

export function digestOf(body: Uint8Array): string {
  return createHash("sha256").update(body).digest("hex");
}

export function signClaim(claim: Claim, caKey: string): string {
  return sign("sha256", signedBytes(claim), caKey).toString("base64");
}

export function isSignedClaim(claim: Claim, signature: string, cas: readonly string[]): boolean {
  return cas.some((ca) => verify("sha256", signedBytes(claim), createPublicKey(ca), Buffer.from(signature, "base64")));
}

function signedBytes({ machine, challenge, path, digest }: Claim): Buffer {
  return Buffer.from(JSON.stringify(["keelson rollout request", machine, challenge, path, digest]));
}
