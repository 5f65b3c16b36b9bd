// Certificates for TLS tests: a CA with a server and a client, and an untrusted client.
import "reflect-metadata";
import { BasicConstraintsExtension, SubjectAlternativeNameExtension, X509CertificateGenerator } from "@peculiar/x509";
import type { TlsMaterial } from "@keelson/ports";

/** A server and a client signed by one CA, and a client signed by an untrusted CA. */
export async function makePki(): Promise<{ server: TlsMaterial; client: TlsMaterial; stranger: TlsMaterial }> {
  const own = await makeCa();
  const other = await makeCa();
  const server = await own("server", []);
  return {
    server,
    client: await own("alice", ["team-a", "team-b"]),
    stranger: { ...(await other("mallory", ["system:masters"])), ca: server.ca },
  };
}

async function makeCa(): Promise<(commonName: string, organizations: readonly string[]) => Promise<TlsMaterial>> {
  const algorithm = { name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" };
  const dates = {
    notBefore: new Date(Date.now() - 60_000),
    notAfter: new Date(Date.now() + 3_600_000),
    signingAlgorithm: algorithm,
  };
  const pair = () => crypto.subtle.generateKey(algorithm, true, ["sign", "verify"]);
  const keys = await pair();
  const name = "CN=test authority";
  const root = await X509CertificateGenerator.createSelfSigned({
    name,
    keys,
    ...dates,
    extensions: [new BasicConstraintsExtension(true)],
  });
  return async (commonName, organizations) => {
    const leaf = await pair();
    const certificate = await X509CertificateGenerator.create({
      ...dates,
      subject: [{ CN: [commonName] }, ...organizations.map((organization) => ({ O: [organization] }))],
      issuer: name,
      publicKey: leaf.publicKey,
      signingKey: keys.privateKey,
      extensions: [new SubjectAlternativeNameExtension([{ type: "ip", value: "127.0.0.1" }])],
    });
    const der = Buffer.from(await crypto.subtle.exportKey("pkcs8", leaf.privateKey)).toString("base64");
    return {
      certificate: certificate.toString("pem"),
      key: `-----BEGIN PRIVATE KEY-----\n${der}\n-----END PRIVATE KEY-----`,
      ca: root.toString("pem"),
    };
  };
}
