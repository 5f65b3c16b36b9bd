// A signer of PodCertificateRequests for tests, with a CA of its own.
import "reflect-metadata";
import {
  BasicConstraintsExtension,
  Pkcs10CertificateRequest,
  PublicKey,
  X509CertificateGenerator,
} from "@peculiar/x509";

const algorithm = { name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" };
const hourMs = 3_600_000;

/** Kubernetes 1.34 has the public key where later releases have a certificate request. */
export type RequestedKey = { readonly stubPKCS10Request?: string; readonly pkixPublicKey?: string };

export type TestSigner = {
  /** PEM. */
  readonly ca: string;
  /** The status of an issued request: valid for an hour from `nowMs`, and refreshed after 20 minutes. */
  issue(spec: RequestedKey, nowMs: number): Promise<Record<string, unknown> & { readonly certificateChain: string }>;
};

export function decision(type: "Issued" | "Denied", nowMs: number): object {
  return { type, status: "True", reason: type, message: "by the test", lastTransitionTime: timestamp(nowMs) };
}

export async function createTestSigner(): Promise<TestSigner> {
  const keys = await crypto.subtle.generateKey(algorithm, false, ["sign", "verify"]);
  const name = "CN=test signer";
  const extensions = [new BasicConstraintsExtension(true, undefined, true)];
  const ca = await X509CertificateGenerator.createSelfSigned({ name, keys, signingAlgorithm: algorithm, extensions });
  return {
    ca: `${ca.toString("pem")}\n`,
    issue: async ({ stubPKCS10Request, pkixPublicKey = "" }, nowMs) => {
      const startMs = nowMs - (nowMs % 1000);
      const leaf = await X509CertificateGenerator.create({
        subject: "CN=pod",
        issuer: name,
        notBefore: new Date(startMs),
        notAfter: new Date(startMs + hourMs),
        publicKey:
          stubPKCS10Request === undefined
            ? new PublicKey(pkixPublicKey)
            : new Pkcs10CertificateRequest(stubPKCS10Request).publicKey,
        signingKey: keys.privateKey,
        signingAlgorithm: algorithm,
      });
      return {
        conditions: [decision("Issued", nowMs)],
        certificateChain: `${leaf.toString("pem")}\n`,
        notBefore: timestamp(startMs),
        beginRefreshAt: timestamp(startMs + hourMs / 3),
        notAfter: timestamp(startMs + hourMs),
      };
    },
  };
}

function timestamp(ms: number): string {
  return new Date(ms).toISOString().replace(/\.\d+/, "");
}
