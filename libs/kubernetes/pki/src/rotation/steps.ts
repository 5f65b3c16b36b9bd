// What the phases of a rotation on demand do to a control plane's files. Each step can be repeated after an interruption.
import { rmSync } from "node:fs";
import { writeWhole } from "@keelson/adapters/whole-file";
import { AppError, must } from "@keelson/base";
import { nextKeyFile } from "../ca-files.ts";
import {
  type CaFiles,
  type Certificates,
  crossSignedFile,
  isExternal,
  renewDue,
  signerOf,
  textOf,
} from "../certificates.ts";
import type { PkiFiles } from "../layouts.ts";
import { bundleOf, certificatesIn, createReplacementCa, createSigningKey, crossSign, type KeyPair } from "../x509.ts";
import type { RotationPhase } from "./plan.ts";

/** Everything that a rotation replaces. */
export type NextKeys = {
  /** By the CA's name. */
  readonly cas: Readonly<Record<string, KeyPair>>;
  /** The new cluster CA, signed by the old one: running pods know only the old one. */
  readonly crossSigned: string;
  readonly serviceAccount: { readonly privateKey: string; readonly publicKey: string };
  /** By NATS user. */
  readonly natsSeeds: Readonly<Record<string, string>>;
};

export type RotationTarget = { readonly pki: PkiFiles; readonly certificates: () => Certificates };

/**
 * How long after its files have changed a phase is complete. Programs look for changed files every two seconds, and API servers
 * pass a new trust bundle on to aggregated API servers within ten more.
 */
export function settleMs(phase: RotationPhase): number {
  return phase === "trust" ? 15_000 : 5_000;
}

/** Throws AppError `certificate.no-authority` when a certificate could not be reissued, and so would be rejected at the end. */
export function requireRotatable({ certificates }: RotationTarget): void {
  const { held } = certificates();
  const external = held.filter(isExternal).map(({ name }) => name);
  if (external.length === 0) return;
  const text = `these certificates have an external CA, so they cannot be reissued: ${external.join(", ")}`;
  throw new AppError("certificate.no-authority", `${text}; rotate that CA where its key is`);
}

export async function createNextKeys(
  pki: PkiFiles,
  natsSeeds: NextKeys["natsSeeds"],
  nowMs: number,
): Promise<NextKeys> {
  const current = (ca: CaFiles): KeyPair => must(signerOf(ca), "the CAs were checked");
  const cas: Record<string, KeyPair> = {};
  for (const ca of pki.cas) cas[ca.name] = await createReplacementCa(current(ca).certificate, nowMs);
  const cluster = pki.ca("cluster");
  const crossSigned = await crossSign(current(cluster), nextCa({ cas }, cluster).certificate);
  return { cas, crossSigned, serviceAccount: await createSigningKey(), natsSeeds };
}

export function nextCa({ cas }: Pick<NextKeys, "cas">, { name }: CaFiles): KeyPair {
  return must(cas[name], "a rotation has a new key for each CA");
}

/** Returns whether this phase changes files that programs reload. */
export async function applyRotationPhase(
  phase: RotationPhase,
  { pki, certificates }: RotationTarget,
  { keys, nowMs }: { readonly keys: NextKeys; readonly nowMs: number },
): Promise<boolean> {
  const { publicFile, keyFile } = pki.serviceAccount;
  const trusted = (ca: CaFiles): readonly string[] => certificatesIn(textOf(ca.certificateFile) ?? "");
  switch (phase) {
    case "trust": {
      for (const ca of pki.cas)
        writeWhole(ca.certificateFile, bundleOf([...trusted(ca), nextCa(keys, ca).certificate]));
      const publicKeys = textOf(publicFile)?.match(/-----BEGIN [^]+?-----END [A-Z ]+-----/g) ?? [];
      writeWhole(publicFile, bundleOf([...publicKeys, keys.serviceAccount.publicKey]));
      break;
    }
    case "sign":
      writeWhole(crossSignedFile(pki.ca("cluster")), keys.crossSigned);
      for (const ca of pki.cas) {
        writeWhole(ca.keyFile, nextCa(keys, ca).key);
        writeWhole(ca.certificateFile, bundleOf([nextCa(keys, ca).certificate, ...trusted(ca)]));
        // The next CA of a scheduled rotation was encrypted with the old key, so it has leaked with it.
        rmSync(nextKeyFile(ca), { force: true });
      }
      writeWhole(keyFile, keys.serviceAccount.privateKey);
      break;
    case "drop":
      for (const ca of pki.cas) writeWhole(ca.certificateFile, bundleOf([nextCa(keys, ca).certificate]));
      break;
    case "retire-token-key":
      writeWhole(publicFile, keys.serviceAccount.publicKey);
      break;
    case "prepare":
    case "reissue":
    case "restart":
    case "done":
      return false;
  }
  await renewDue(certificates(), nowMs);
  return true;
}
