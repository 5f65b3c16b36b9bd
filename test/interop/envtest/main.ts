// Runs the Go suite in test/interop/operators/go/envtest on the folder of `keelson envtest`. Arguments go to `go test`.
import { spawnSync } from "node:child_process";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { keelson, onPath, temporaryDirectory } from "../../e2e/local-cluster.ts";

const go = ["go", "/usr/local/go/bin/go"].find(onPath);
if (go === undefined || !onPath("kubectl")) throw new Error("this check needs Go and kubectl");
const assets = temporaryDirectory("envtest-assets");
try {
  const written = await keelson("envtest", "--dir", assets);
  if (written.code !== 0) throw new Error(written.err);
  const { status } = spawnSync(go, ["test", "-count=1", "-vet=off", "-v", "./envtest", ...process.argv.slice(2)], {
    cwd: join(import.meta.dirname, "../operators/go"),
    env: { ...process.env, KUBEBUILDER_ASSETS: assets },
    stdio: "inherit",
  });
  process.exitCode = status ?? 1;
} finally {
  rmSync(assets, { recursive: true, force: true });
}
