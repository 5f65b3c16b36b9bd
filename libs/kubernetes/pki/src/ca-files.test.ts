// Proves with real files over eleven simulated years that each certificate is always valid and trusted, even by a
// program that has not reloaded the bundle yet, and that a power cut between two file writes is repaired.
import { X509Certificate } from "node:crypto";
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer, connect, type TLSSocket } from "node:tls";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createCertificateAuthority } from "@keelson/adapters";
import { afterEach, beforeEach, expect, test } from "vitest";
import { advanceCaRotations, ensureCas, createNextCa } from "./ca-files.ts";
import { certificatesIn, type KeyPair } from "./x509.ts";
import { type CaFiles, type Certificates, certificateInFiles, renewDue, signerOf } from "./certificates.ts";
import { expirationsOf } from "./expirations.ts";

const dayMs = 86_400_000;
const startMs = Date.UTC(2030, 0, 1);

let directory: string;
let authority: CaFiles;
let certificates: Certificates;

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "keelson-authorities-"));
  const path = (name: string): string => join(directory, name);
  authority = { name: "ca", commonName: "ca", certificateFile: path("ca.crt"), keyFile: path("ca.key") };
  const held = (["server", "client"] as const).map((name) =>
    certificateInFiles(path(name), {
      name,
      authority,
      subject: { commonName: name, usage: [name], addresses: ["127.0.0.1"] },
    }),
  );
  certificates = { authorities: [authority], held };
});
afterEach(() => rmSync(directory, { recursive: true, force: true }));

const trusted = (): readonly string[] => certificatesIn(readFileSync(authority.certificateFile, "utf8"));

async function tick(nowMs: number): Promise<void> {
  await ensureCas([authority], nowMs);
  await advanceCaRotations([authority], nowMs, createNextCa(nowMs));
  await renewDue(certificates, nowMs);
}

/** For a program that trusts `authorities`. */
function isGood(certificate: string, authorities: readonly string[], nowMs: number): boolean {
  const leaf = new X509Certificate(certificate);
  const lives = (one: X509Certificate): boolean =>
    Date.parse(one.validFrom) <= nowMs && nowMs < Date.parse(one.validTo);
  const signers = authorities.map((one) => new X509Certificate(one)).filter(lives);
  return lives(leaf) && signers.some((signer) => leaf.verify(signer.publicKey));
}

test("eleven years pass", async () => {
  const counts: number[] = [];
  for (let day = 0; day <= 11 * 365; day += 61) {
    const nowMs = startMs + day * dayMs;
    const before = existsSync(authority.certificateFile) ? trusted() : [];
    await tick(nowMs);
    for (const { name, read } of certificates.held) {
      expect(isGood(read() ?? "", trusted(), nowMs), `${name}, day ${day}`).toBe(true);
      // Programs read the files a moment later, and not all at once.
      if (day > 0) expect(isGood(read() ?? "", before, nowMs), `${name} for others, day ${day}`).toBe(true);
    }
    if (counts.at(-1) !== trusted().length) counts.push(trusted().length);
  }
  expect(counts).toEqual([1, 2, 1]);
  expect(expirationsOf(certificates).authorities[0]?.endsMs).toBeGreaterThan(startMs + 16 * 365 * dayMs);
});

/** Sets up a time at which both CAs are trusted; first the old one signs, then the new one. */
async function bothTrusted(): Promise<void> {
  const nowMs = Date.now();
  await tick(nowMs - 8 * 365 * dayMs);
  await tick(nowMs - 1.2 * 365 * dayMs);
  expect(trusted()).toHaveLength(2);
}

test("servers and clients accept each other, whichever of two CAs signed", async () => {
  await bothTrusted();
  await renewDue(certificates, Date.now());
  const old = certificates.held.map(pairOf);
  await tick(Date.now());
  for (const { write } of certificates.held) write({ certificate: "", key: "" });
  await tick(Date.now());
  const fresh = certificates.held.map(pairOf);
  expect(fresh.map(({ certificate }) => isGood(certificate, trusted().slice(0, 1), Date.now()))).toEqual([true, true]);
  expect(old.map(({ certificate }) => isGood(certificate, trusted().slice(0, 1), Date.now()))).toEqual([false, false]);
  expect(await Promise.all([shake(old[0], fresh[1]), shake(fresh[0], old[1])])).toEqual([true, true]);
  const signer = createCertificateAuthority({
    certificate: () => trusted().toReversed().join(""),
    key: () => readFileSync(authority.keyFile, "utf8"),
  });
  // It gets as far as the request: key and certificate were found to belong together.
  expect(() => signer.issue({ request: "", usages: [], notBeforeMs: 0, notAfterMs: 1 })).toThrow("PEM block");
});

test("a power cut between two files is repaired", async () => {
  await bothTrusted();
  const nextKey = authority.keyFile.replace(".key", "-next.key");
  const bundle = readFileSync(authority.certificateFile, "utf8");
  // The key of the next CA is there already, the order of the certificates is still the old one.
  writeFileSync(authority.keyFile, readFileSync(nextKey));
  await tick(Date.now());
  expect(signerOf(authority)?.certificate.trim()).toBe(certificatesIn(bundle)[1]?.trim());
  expect(trusted()).toHaveLength(2);
});

function pairOf({ name }: { readonly name: string }): KeyPair {
  const read = (ending: string): string => readFileSync(join(directory, `${name}.${ending}`), "utf8");
  return { certificate: read("crt"), key: read("key") };
}

function shake(server: KeyPair | undefined, client: KeyPair | undefined): Promise<boolean> {
  const ca = readFileSync(authority.certificateFile, "utf8");
  return new Promise((resolve, reject) => {
    const options = { cert: server?.certificate, key: server?.key, ca, requestCert: true, rejectUnauthorized: true };
    const listener = createServer(options, (socket: TLSSocket) => {
      resolve(socket.authorized);
      socket.destroy();
      listener.close();
    });
    listener.on("tlsClientError", reject);
    listener.listen(0, "127.0.0.1", () => {
      const { port } = listener.address() as { port: number };
      connect({ host: "127.0.0.1", port, ca, cert: client?.certificate, key: client?.key }).on("error", reject);
    });
  });
}
