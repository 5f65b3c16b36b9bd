// The encryption of a local cluster's Secrets: its generated keys, and the user's own configuration.
import { keyringFileName } from "@keelson/components/encryption";
import { type Layout, layoutOf } from "@keelson/supervisor";
import { loadIdentity } from "./cluster-file.ts";

export function keyringFileOf(layout: Layout): string {
  return layout.pki(keyringFileName);
}

/** The EncryptionConfiguration that `--extra-args` names. The generated keys still decrypt beside it. */
export function userEncryptionConfigOf(dataDir: string): string | undefined {
  const { extraArgs } = loadIdentity(layoutOf(dataDir).clusterFile).options;
  return extraArgs?.["apiserver"]?.["encryption-provider-config"];
}
