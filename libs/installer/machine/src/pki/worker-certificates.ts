// A worker's client and serving certificates. Its kubelet requests and renews them, and keeps each pair in a dated file behind the
// link `NAME-current.pem`. The agent steps in after a wrong clock and during a CA rotation.
import { existsSync, readdirSync, renameSync, rmSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { writeWhole } from "@keelson/adapters/whole-file";
import { certificatesIn, isSignedBy, textOf, validityOf } from "@keelson/pki";
import type { MachineFiles } from "../files.ts";

export const kubeletPairs = ["kubelet-client", "kubelet-server"] as const;
export type KubeletPair = (typeof kubeletPairs)[number];

/** A certificate that starts within this time is explained by clock skew. */
const skewMsMax = 60 * 60 * 1_000;

export function kubeletCertDir({ kubelet }: MachineFiles): string {
  return join(kubelet, "pki");
}

/** The certificate and its key as one PEM text; undefined before the first. */
export function readKubeletPair(files: MachineFiles, pair: KubeletPair): string | undefined {
  return textOf(join(kubeletCertDir(files), `${pair}-current.pem`));
}

export function writeKubeletPair(files: MachineFiles, pair: KubeletPair, text: string): void {
  const file = `${pair}-${new Date().toISOString().slice(0, 19).replaceAll(/[T:]/g, "-")}.pem`;
  writeWhole(join(kubeletCertDir(files), file), text);
  link(files, pair, file);
}

/**
 * A certificate that was signed while the cluster's clock was ahead is not yet valid afterwards, and the kubelet cannot
 * authenticate to renew it. This goes back to an earlier one that is valid now. Returns whether it did.
 */
export function revertFutureCertificates(files: MachineFiles, nowMs: number): boolean {
  const folder = kubeletCertDir(files);
  if (!existsSync(folder)) return false;
  const reverted = kubeletPairs.filter((pair) => {
    const current = validityOf(readKubeletPair(files, pair) ?? "");
    if (current === undefined || current.fromMs <= nowMs + skewMsMax) return false;
    const dated = readdirSync(folder).filter((file) => new RegExp(`^${pair}-[\\d-]+\\.pem$`).test(file));
    const valid = dated.toSorted().findLast((file) => {
      const text = textOf(join(folder, file)) ?? "";
      const validity = validityOf(text);
      return validity !== undefined && validity.fromMs <= nowMs && nowMs < validity.toMs && isTrusted(files, text);
    });
    if (valid !== undefined) link(files, pair, valid);
    return valid !== undefined;
  });
  return reverted.length > 0;
}

function isTrusted(files: MachineFiles, certificate: string): boolean {
  return certificatesIn(textOf(files.pki("ca.crt")) ?? "").some((ca) => isSignedBy(certificate, ca));
}

function link(files: MachineFiles, pair: KubeletPair, file: string): void {
  const next = join(kubeletCertDir(files), `${pair}-relinked.pem`);
  rmSync(next, { force: true });
  symlinkSync(file, next);
  renameSync(next, join(kubeletCertDir(files), `${pair}-current.pem`));
}
