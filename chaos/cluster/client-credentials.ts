// Renews the certificates in kubeconfig files in place, as a renewal tool would.
import { readFileSync, renameSync, writeFileSync } from "node:fs";
import { must } from "@keelson/base";
import { issueCertificate, type KeyPair, namesOf } from "@keelson/pki";

const embedded = /(client-(certificate|key)-data: )(\S+)/g;

/** Gives the file's user a new certificate from the CA, valid for this long from now. */
export async function renewKubeconfig(path: string, authority: KeyPair, validMs: number): Promise<void> {
  const text = readFileSync(path, "utf8");
  const old = must(/client-certificate-data: (\S+)/.exec(text)?.[1], "the certificate is embedded");
  const { commonName, organizations } = namesOf(Buffer.from(old, "base64").toString());
  const pair = await issueCertificate(authority, {
    commonName,
    organizations,
    usage: ["client", "server"], // a node's own API is served with it
    addresses: ["127.0.0.1"],
    validMs,
  });
  const renewed = text.replace(embedded, (_all, field: string, kind: "certificate" | "key") =>
    [field, Buffer.from(pair[kind]).toString("base64")].join(""),
  );
  writeFileSync(`${path}.new`, renewed, { mode: 0o600 });
  renameSync(`${path}.new`, path);
}
