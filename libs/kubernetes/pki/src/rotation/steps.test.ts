// Proves with real files and TLS handshakes that each phase of a rotation works with the one before, that the old keys are
// rejected at the end, and that only its recipient can open an envelope.
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { duplexPair } from "node:stream";
import { connect, createServer } from "node:tls";
import { afterAll, expect, test } from "vitest";
import { ensureCas, ensureServiceAccountKey } from "../ca-files.ts";
import { renewDue } from "../certificates.ts";
import { kubeadmLayout, pkiFiles } from "../layouts.ts";
import type { LeafRole } from "../leaves.ts";
import { createEnvelopeKeys, decryptWith, encryptTo } from "./envelope.ts";
import { applyRotationPhase, createNextKeys, requireRotatable } from "./steps.ts";

const directory = mkdtempSync(join(tmpdir(), "keelson-rotation-"));
afterAll(() => rmSync(directory, { recursive: true, force: true }));

const pki = pkiFiles(kubeadmLayout, (name) => join(directory, name));
const held = pki.certificates({ hostName: "m1", hostSans: ["m1"], apiserverSans: [], dnsDomain: "cluster.local" });
const target = { pki, certificates: () => ({ authorities: pki.cas, held }) };
const read = (path: string): string => readFileSync(path, "utf8");

type Side = { readonly cert: string; readonly key: string; readonly ca: string };

function snapshot(): { readonly server: Side; readonly client: Side } {
  const side = (role: LeafRole): Side => {
    const { certFile, keyFile, caFile } = pki.tls(role);
    return { cert: read(certFile), key: read(keyFile), ca: read(caFile) };
  };
  return { server: side("apiserver"), client: side("kubelet-client") };
}

/** Whether the client accepts the server, and the server the client. */
async function handshake(server: Side, client: Side): Promise<readonly boolean[]> {
  const [accepted, socket] = duplexPair();
  const listener = createServer({ ...server, requestCert: true, rejectUnauthorized: false });
  const byServer = new Promise<boolean>((resolve) => listener.on("secureConnection", (one) => resolve(one.authorized)));
  listener.emit("connection", accepted);
  const connection = connect({ ...client, socket, servername: "m1", rejectUnauthorized: false });
  const byClient = new Promise<boolean>((resolve) =>
    connection.on("secureConnect", () => resolve(connection.authorized)),
  );
  return Promise.all([byClient, byServer]);
}

test("neighbouring phases accept each other, and the old keys are rejected at the end", async () => {
  const nowMs = Date.now();
  await ensureCas(pki.cas, nowMs);
  await ensureServiceAccountKey(pki);
  await renewDue(target.certificates(), nowMs);
  const [first, oldTokenKey] = [snapshot(), read(pki.serviceAccount.publicFile)];
  const keys = await createNextKeys(pki, {}, nowMs);
  let before = first;
  for (const phase of ["trust", "trust", "sign", "sign", "drop", "drop"] as const) {
    await applyRotationPhase(phase, target, { keys, nowMs });
    const after = snapshot();
    expect(await handshake(before.server, after.client), phase).toEqual([true, true]);
    expect(await handshake(after.server, before.client), phase).toEqual([true, true]);
    before = after;
  }
  // A client that knows only the old CA still verifies the server, through the cross-signed CA.
  expect(await handshake(before.server, first.client)).toEqual([true, false]);
  expect(await handshake(first.server, before.client)).toEqual([false, false]);
  expect(read(pki.serviceAccount.publicFile)).toBe(oldTokenKey + keys.serviceAccount.publicKey);
  await applyRotationPhase("retire-token-key", target, { keys, nowMs });
  expect(read(pki.serviceAccount.publicFile)).toBe(keys.serviceAccount.publicKey);
  expect(await renewDue(target.certificates(), nowMs)).toEqual([]);

  rmSync(pki.ca("front-proxy").keyFile);
  expect(() => requireRotatable(target)).toThrow("cannot be reissued: front-proxy-client");
});

test("only its recipient opens an envelope", async () => {
  const [recipient, other] = [createEnvelopeKeys(), createEnvelopeKeys()];
  const envelope = await encryptTo(recipient.publicKey, "secret");
  expect(await decryptWith(recipient.privateKey, envelope)).toBe("secret");
  await expect(decryptWith(other.privateKey, envelope)).rejects.toThrow("decryption operation failed");
});
