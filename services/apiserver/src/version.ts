// The Kubernetes version that this server reports.

/** The /version document. kubectl adapts its behaviour to it. */
export const versionDocument = {
  major: "1",
  minor: "37",
  emulationMajor: "1",
  emulationMinor: "37",
  minCompatibilityMajor: "1",
  minCompatibilityMinor: "36",
  gitVersion: "v1.37.3",
  gitCommit: "",
  gitTreeState: "clean",
  buildDate: "2026-11-25T10:39:40Z",
  goVersion: "go1.26.11",
  compiler: "gc",
  platform: "linux/amd64",
} as const;
