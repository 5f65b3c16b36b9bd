// The files with which the members of a benchmark's store, and its clients, use mutual TLS.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { createCa, issueCertificate } from "@keelson/pki";
import type { TlsFiles } from "../../harness/store-members.ts";

/** One certificate serves every member and the client. */
export async function writeCertificates(directory: string): Promise<TlsFiles> {
  const ca = await createCa("bench-ca");
  const own = await issueCertificate(ca, {
    commonName: "bench",
    addresses: ["127.0.0.1"],
    usage: ["server", "client"],
  });
  const write = (name: string, text: string): string => {
    writeFileSync(join(directory, name), text, { mode: 0o600 });
    return join(directory, name);
  };
  return {
    caFile: write("store-ca.crt", ca.certificate),
    certFile: write("store.crt", own.certificate),
    keyFile: write("store.key", own.key),
  };
}
