// The kubelet's flags for the credentials of image pulls.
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
    oneOf: ["NeverVerifyPreloadedImages", "NeverVerify"],
    help: "NeverVerify lets every pod use an image that another pod pulled with credentials",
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
