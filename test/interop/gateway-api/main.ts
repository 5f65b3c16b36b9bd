// `node test/interop/gateway-api/main.ts [--programs DIR] [-- FLAGS]`: runs Gateway API's conformance suite on a new cluster
// with real containers. The suite, its echo server, its manifests and the CRDs come from the Go modules in go/go.mod.
import { execFileSync, spawnSync } from "node:child_process";
import { globSync, mkdirSync, readFileSync, rmSync } from "node:fs";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { architectureHere, ensureArchive } from "@keelson/images";
import { program } from "../../../libs/installer/images/src/archive/tar.ts";
import {
  eventually,
  type LocalCluster,
  onPath,
  type Ran,
  smallControlPlane,
  startLocalCluster,
  temporaryDirectory,
} from "../../e2e/local-cluster.ts";

const { values, positionals: suiteFlags } = parseArgs({
  allowPositionals: true,
  options: { programs: { type: "string" }, isolated: { type: "boolean", default: false } },
});
const go = ["go", "/usr/local/go/bin/go"].find(onPath);
if (go === undefined) throw new Error("Go is not installed");
const runGo = (...args: string[]): string =>
  execFileSync(go, args, {
    cwd: join(import.meta.dirname, "go"),
    encoding: "utf8",
    env: { ...process.env, CGO_ENABLED: "0" },
  });
const moduleFolder = (name: string): string => runGo("list", "-m", "-f", "{{.Dir}}", name).trim();
const programs = resolve(values.programs ?? join(import.meta.dirname, "../../../.cache/gateway-api"));

process.exitCode = values.isolated ? await runSuite() : buildAndIsolate();

/** The suite's manifests name public registries and DNS servers, so it runs where only loopback exists. */
function buildAndIsolate(): number {
  if (values.programs === undefined) {
    mkdirSync(programs, { recursive: true });
    runGo("test", "-c", "-vet=off", "-o", join(programs, "gateway-conformance"), ".");
    runGo("build", "-o", join(programs, "echo-basic"), "sigs.k8s.io/gateway-api/conformance/echo-basic");
  }
  const again = [process.execPath, import.meta.filename, "--isolated", ...process.argv.slice(2)];
  const command = ["--net", "sh", "-c", 'ip link set lo up && exec "$@"', "sh", ...again];
  return spawnSync("unshare", command, { stdio: "inherit" }).status ?? 1;
}

async function runSuite(): Promise<number> {
  const cluster = await startLocalCluster(["--nodes=1", "--runtime=containerd", ...smallControlPlane]);
  // An interrupt also reaches the suite, which ends; the cluster is then removed as after any other run.
  for (const signal of ["SIGINT", "SIGTERM"] as const) process.on(signal, () => undefined);
  try {
    const definitions = join(moduleFolder("sigs.k8s.io/gateway-api"), "config/crd/standard");
    await succeed(cluster.kubectl("apply", "--server-side", "-f", definitions));
    await succeed(cluster.kubectl("wait", "node", "--all", "--for=condition=Ready", "--timeout=180s"));
    await loadEchoServer(cluster);
    await eventually(
      "the GatewayClass",
      async () => (await cluster.kubectl("get", "gatewayclass/keelson", "-o=json")).out.includes("supportedFeatures"),
      120_000,
    );
    // The suite adds the extended features that the GatewayClass lists in its status.
    const flags = [
      "-test.v",
      "-test.timeout=30m",
      "-test.parallel=8",
      "-gateway-class=keelson",
      "-conformance-profiles=GATEWAY-HTTP,GATEWAY-GRPC",
    ];
    const env = { ...process.env, KUBECONFIG: cluster.report.kubeconfig };
    const words = [...flags, "-cleanup-base-resources=false", ...suiteFlags];
    return spawnSync(join(programs, "gateway-conformance"), words, { stdio: "inherit", env }).status ?? 1;
  } finally {
    await cluster.remove();
  }
}

/** Under every image name in the manifests. It also stands in for CoreDNS, which only the tests of UDPRoute query. */
async function loadEchoServer(cluster: LocalCluster): Promise<void> {
  const suite = moduleFolder("sigs.k8s.io/gateway-api/conformance");
  const manifests = globSync(`${suite}/{base,tests}/*.yaml`).map((path) => readFileSync(path, "utf8"));
  const names = new Set(manifests.flatMap((text) => text.match(/(?<=\bimage: )\S+/g) ?? []));
  const reference = "keelson.local/echo-basic:1";
  const folder = temporaryDirectory("echo-basic");
  try {
    const archive = await ensureArchive(folder, "echo-basic", {
      reference,
      architecture: architectureHere(),
      layers: [[program("echo-basic", readFileSync(join(programs, "echo-basic")))]],
      config: { Entrypoint: ["/echo-basic"] },
    });
    await cluster.ctrImages("import", archive);
    await cluster.ctrImages("tag", reference, ...names);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

async function succeed(running: Promise<Ran>): Promise<void> {
  const { code, err } = await running;
  if (code !== 0) throw new Error(err);
}
