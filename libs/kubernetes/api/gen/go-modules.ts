// Downloads the Go modules of a Kubernetes release into the module cache, using the `go` command.
import { execFileSync } from "node:child_process";
import { tmpdir } from "node:os";

/** Folders of one release's modules. */
export type ReleaseModules = {
  /** The release itself: its OpenAPI document, its discovery documents, its feature gates. */
  readonly kubernetes: string;
  /** The modules with Go types and protobuf messages. */
  readonly types: readonly string[];
};

const typeModules = ["api", "apimachinery", "apiextensions-apiserver", "kube-aggregator"];

/** `release` is a version such as `1.37.3`; the modules of types count their own versions from 0. */
export function fetchRelease(release: string): ReleaseModules {
  if (!/^1\.\d+\.\d+$/.test(release)) throw new Error(`not a release: ${release}`);
  return {
    kubernetes: fetchModule(`k8s.io/kubernetes@v${release}`),
    types: typeModules.map((name) => fetchModule(`k8s.io/${name}@v${release.replace(/^1/, "0")}`)),
  };
}

function fetchModule(module: string): string {
  const answer = execFileSync("go", ["mod", "download", "-json", module], { cwd: tmpdir(), encoding: "utf8" });
  return (JSON.parse(answer) as { readonly Dir: string }).Dir;
}
