// What control-plane machines hold in common, as it waits for those that join: in the Secret kube-system/kubeadm-certs,
// encrypted with a key that only people have, and gone after two hours.
import { randomBytes } from "node:crypto";
import { existsSync, readFileSync } from "node:fs";
import type { Secret } from "@keelson/api";
import { AppError } from "@keelson/base";
import type { MachineFiles } from "../files.ts";
import { sharedFiles } from "../pki/authorities.ts";
import { open, seal } from "./sealed.ts";

export const sharedSecretName = "kubeadm-certs";
export const certificateKeyLifeMs = 2 * 60 * 60 * 1_000;

export function newCertificateKey(): string {
  return randomBytes(32).toString("hex");
}

/** Where people sign elsewhere, an authority has no key. */
function mayLack(file: string): boolean {
  return file !== "sa.key" && file.endsWith(".key");
}

/** Names in a Secret have no slash. */
function secretKey(file: string): string {
  return file.replace("/", "-");
}

export function sharedSecret(files: MachineFiles, certificateKey: string): Secret {
  const data = Object.fromEntries(
    sharedFiles
      .filter((file) => existsSync(files.pki(file)) || !mayLack(file))
      .map((file) => [secretKey(file), seal(readFileSync(files.pki(file)), keyOfText(certificateKey))]),
  );
  return { apiVersion: "v1", kind: "Secret", metadata: { name: sharedSecretName, namespace: "kube-system" }, data };
}

/** Throws AppError `machine.bad-key` when the key does not open it. */
export function readSharedSecret(secret: Secret, certificateKey: string): Record<string, string> {
  const key = keyOfText(certificateKey);
  const texts: Record<string, string> = {};
  for (const file of sharedFiles) {
    const sealed = secret.data?.[secretKey(file)];
    if (sealed === undefined && mayLack(file)) continue;
    if (sealed === undefined) throw new AppError("machine.bad-key", `the Secret ${sharedSecretName} lacks ${file}`);
    texts[file] = open(sealed, key);
  }
  return texts;
}

function keyOfText(text: string): Buffer {
  if (/^[0-9a-f]{64}$/i.test(text.trim())) return Buffer.from(text.trim(), "hex");
  throw new AppError("machine.bad-key", "a certificate key has 64 hexadecimal digits");
}
