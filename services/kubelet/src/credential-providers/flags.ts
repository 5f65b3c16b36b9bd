// The kubelet's flags for the credentials of image pulls.
import { imageNameProblem } from "@keelson/pods";
import type { FlagSpec, FlagValues } from "@keelson/process";

export const credentialProviderFlags = {
  "image-credential-provider-config": {
    kind: "string",
    default: undefined,
    help: "CredentialProviderConfig file, or a directory of them: programs that supply credentials for image pulls",
  },
  "image-credential-provider-bin-dir": {
    kind: "string",
    default: undefined,
    help: "directory of the programs that --image-credential-provider-config names",
  },
  "image-pull-credentials-verification-policy": {
    kind: "string",
    default: "NeverVerifyPreloadedImages",
    oneOf: ["NeverVerify", "NeverVerifyPreloadedImages", "NeverVerifyAllowlistedImages", "AlwaysVerify"],
    help: "which of the node's images a pod may use without proving to the registry that it could pull them",
  },
  "preloaded-images-verification-allowlist": {
    kind: "list",
    default: [],
    help: "for NeverVerifyAllowlistedImages: images without tag or digest, or prefixes followed by /*",
  },
} as const satisfies FlagSpec;

export type CredentialProviderPaths = { readonly config: string; readonly binDir: string };

export function credentialProviderPathsOf(
  values: FlagValues<typeof credentialProviderFlags>,
  problems: string[],
): CredentialProviderPaths | undefined {
  const [config, binDir] = [values["image-credential-provider-config"], values["image-credential-provider-bin-dir"]];
  if (config && binDir) return { config, binDir };
  if (config || binDir)
    problems.push("--image-credential-provider-config and --image-credential-provider-bin-dir must be set together");
  return undefined;
}

/** Which of the node's images every pod may use: all, or those preloaded ones that match the list. `*` matches any. */
export type ImageVerification = "never" | { readonly allowlist: readonly string[] };

export function imageVerificationOf(
  values: FlagValues<typeof credentialProviderFlags>,
  problems: string[],
): ImageVerification {
  const policy = values["image-pull-credentials-verification-policy"];
  const allowlist = values["preloaded-images-verification-allowlist"];
  if (allowlist.length > 0 && policy !== "NeverVerifyAllowlistedImages")
    problems.push("--preloaded-images-verification-allowlist needs the policy NeverVerifyAllowlistedImages");
  for (const entry of allowlist) {
    const repository = entry.replace(/\/\*$/, "/any");
    if (imageNameProblem(repository) !== undefined || /@|:[^/]*$/.test(repository))
      problems.push(
        `--preloaded-images-verification-allowlist must list images without tag or digest, or prefixes followed by /*, not "${entry}"`,
      );
  }
  if (policy === "NeverVerify") return "never";
  return { allowlist: policy === "NeverVerifyPreloadedImages" ? ["*"] : allowlist };
}
