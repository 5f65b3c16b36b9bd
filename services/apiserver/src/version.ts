// The Kubernetes version that this server reports.
import { kubernetesGitVersion } from "@keelson/base";
import type { Build } from "./world.ts";

/** kubectl adapts its behaviour to it. */
export const kubernetesVersion = {
  major: "1",
  minor: "37",
  emulationMajor: "1",
  emulationMinor: "37",
  minCompatibilityMajor: "1",
  minCompatibilityMinor: "36",
  gitVersion: kubernetesGitVersion,
} as const;

/** The /version document. Clients require every field, so what is not known is empty. */
export function versionDocument(
  build: Build | undefined,
  minCompatibilityMinor: string = kubernetesVersion.minCompatibilityMinor,
): object {
  const { gitCommit = "", gitTreeState = "", buildDate = "", compiler = "", platform = "" } = build ?? {};
  return {
    ...kubernetesVersion,
    minCompatibilityMinor,
    gitCommit,
    gitTreeState,
    buildDate,
    goVersion: "",
    compiler,
    platform,
  };
}
