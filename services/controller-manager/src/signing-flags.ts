// Flags of the CSR signers: one CA for all signers, or one per signer, as upstream.
import type { FlagSpec, FlagValues } from "@keelson/process";

/** Keyed by the middle part of the flag name. The signer's full name is `kubernetes.io/…`. */
const signers = {
  "kube-apiserver-client": "kube-apiserver-client",
  "kubelet-client": "kube-apiserver-client-kubelet",
  "kubelet-serving": "kubelet-serving",
  "legacy-unknown": "legacy-unknown",
} as const;

const file = (help: string) => ({ kind: "string", default: undefined, help }) as const;
const certificateOf = (signer: string) =>
  file(`PEM file with the CA certificate of the kubernetes.io/${signer} signer`);
const keyOf = (signer: string) => file(`PEM file with the CA private key of the kubernetes.io/${signer} signer`);

export const signingFlags = {
  "cluster-signing-cert-file": file("PEM file with the CA certificate of all kubernetes.io signers"),
  "cluster-signing-key-file": file("PEM file with the CA private key of all kubernetes.io signers"),
  "cluster-signing-duration": {
    kind: "duration",
    default: 8760 * 3_600_000,
    unit: "s",
    help: "maximum validity of signed certificates",
  },
  "cluster-signing-kube-apiserver-client-cert-file": certificateOf("kube-apiserver-client"),
  "cluster-signing-kube-apiserver-client-key-file": keyOf("kube-apiserver-client"),
  "cluster-signing-kubelet-client-cert-file": certificateOf("kube-apiserver-client-kubelet"),
  "cluster-signing-kubelet-client-key-file": keyOf("kube-apiserver-client-kubelet"),
  "cluster-signing-kubelet-serving-cert-file": certificateOf("kubelet-serving"),
  "cluster-signing-kubelet-serving-key-file": keyOf("kubelet-serving"),
  "cluster-signing-legacy-unknown-cert-file": certificateOf("legacy-unknown"),
  "cluster-signing-legacy-unknown-key-file": keyOf("legacy-unknown"),
} as const satisfies FlagSpec;

export type SigningConfig = {
  readonly validMs: number;
  readonly authorities: readonly SigningFiles[];
};

export type SigningFiles = {
  readonly signerName: string;
  readonly certificateFile: string;
  readonly keyFile: string;
};

/** A signer without a CA is disabled. Appends validation errors to `problems`. */
export function readSigningFlags(values: FlagValues<typeof signingFlags>, problems: string[]): SigningConfig {
  const all = { certificateFile: values["cluster-signing-cert-file"], keyFile: values["cluster-signing-key-file"] };
  const authorities: SigningFiles[] = [];
  for (const [flag, signer] of Object.entries(signers) as [keyof typeof signers, string][]) {
    const own = {
      certificateFile: values[`cluster-signing-${flag}-cert-file`],
      keyFile: values[`cluster-signing-${flag}-key-file`],
    };
    const isOwn = (own.certificateFile ?? own.keyFile) !== undefined;
    if (isOwn && (all.certificateFile ?? all.keyFile) !== undefined)
      problems.push(`--cluster-signing-cert-file and --cluster-signing-${flag}-cert-file are mutually exclusive`);
    const { certificateFile, keyFile } = isOwn ? own : all;
    if (certificateFile !== undefined && keyFile !== undefined)
      authorities.push({ signerName: `kubernetes.io/${signer}`, certificateFile, keyFile });
    else if (isOwn) problems.push(`--cluster-signing-${flag}-cert-file and -key-file must be set together`);
  }
  if ((all.certificateFile === undefined) !== (all.keyFile === undefined))
    problems.push("--cluster-signing-cert-file and --cluster-signing-key-file must be set together");
  return { validMs: values["cluster-signing-duration"], authorities };
}
