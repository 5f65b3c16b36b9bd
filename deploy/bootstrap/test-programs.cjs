// Installs the programs that tests run. A test whose program is missing is skipped, which fails the run under CI.
"use strict";

const { spawnSync } = require("node:child_process");
const { existsSync, mkdirSync, readdirSync } = require("node:fs");
const {
  ensureNodePrograms,
  ensureTools,
  environment,
  fail,
  install,
  onPath,
  root,
  say,
  toolsFolder,
} = require("./toolchain.cjs");

/** Commands and their Debian packages: what `npm test` needs. */
const quick = {
  "nats-server": "nats-server",
  etcdctl: "etcd-client",
  etcd: "etcd-server",
  kubectl: "kubernetes-client",
  ip: "iproute2",
  nft: "nftables",
  iptables: "iptables",
  conntrack: "conntrack",
};

/** What CI and the nightly run need as well, besides the container runtime. */
const complete = {
  chromium: "chromium",
  curl: "curl",
  "docker-registry": "docker-registry",
  faketime: "faketime",
  fish: "fish",
  git: "git",
  "mkfs.ext4": "e2fsprogs",
  openssl: "openssl",
  prometheus: "prometheus",
  "prometheus-alertmanager": "prometheus-alertmanager",
  protoc: "protobuf-compiler",
  strace: "strace",
  sysctl: "procps",
  "systemd-analyze": "systemd",
  zsh: "zsh",
};

/** What `npm run vm` needs. */
const virtualMachines = {
  busybox: "busybox-static",
  curl: "curl",
  debootstrap: "debootstrap",
  ip: "iproute2",
  kubectl: "kubernetes-client",
  "mkfs.ext4": "e2fsprogs",
  "qemu-system-x86_64": "qemu-system-x86",
  ssh: "openssh-client",
  tcpdump: "tcpdump",
  wg: "wireguard-tools",
};

/** Commands that Debian lacks or has in too old a version, and their packages in conda-forge. `weed` is S3-compatible storage. */
const condaForge = {
  // Debian 12 has Go 1.19, and the `go.mod` files below test/ ask for 1.27.
  go: "go-nocgo=1.27",
  grpcurl: "grpcurl=1.9",
  helm: "kubernetes-helm=4.2",
  "kube-apiserver": "kubernetes-server=1.34",
  kubelet: "kubernetes-node=1.34",
  weed: "seaweedfs=4.18",
};

/** `isComplete`: for every test, not only those of a plain `npm test`. */
function ensureTestPrograms(isComplete) {
  const missing = ensureTools(isComplete ? { ...quick, ...complete } : quick);
  if (missing.length > 0) say(`missing programs: ${missing.join(", ")}; tests that need them will be skipped`);
  if (!isComplete) return;
  ensureNodePrograms();
  ensureFromCondaForge("weed");
  ensureFromCondaForge("grpcurl");
  ensurePythonGrpc();
  ensureMetricsDatabase();
}

/** Go builds the client of the ledger. */
function ensureReleasePrograms() {
  ensureTestPrograms(true);
  ensureFromCondaForge("go");
}

function ensureNightlyPrograms() {
  ensureReleasePrograms();
  if (ensureTools({ pg_lsclusters: "postgresql" }).length > 0)
    say("PostgreSQL is missing; the power cut test will be skipped");
  ensureTools({ patroni: "patroni", tcpdump: "tcpdump", wg: "wireguard-tools", "wireguard-go": "wireguard-go" });
  ensureTools({ nbdkit: "nbdkit", nbdfuse: "libnbd-bin" });
  ensureTools({ haproxy: "haproxy", nginx: "nginx" });
  ensureCrictl();
  ensureFromCondaForge("helm");
  ensureFromCondaForge("kube-apiserver");
}

function ensureVmPrograms() {
  const missing = ensureTools(virtualMachines);
  if (missing.length > 0) fail(`missing programs: ${missing.join(", ")}`);
  ensureFromCondaForge("kubelet");
}

/** These packages have no command that `ensureTools` could look for. */
function ensurePythonGrpc() {
  if (spawnSync("/usr/bin/python3", ["-c", "import grpc, grpc_tools.protoc"]).status === 0) return;
  if (!install(["python3-grpcio", "python3-grpc-tools", "python3-protobuf", "python3-pkg-resources"]))
    say("Python's gRPC tools are missing; their test will be skipped");
}

/** Unpacked away from the PATH, or every test's cluster would start it. test/e2e/open-ports.test.ts uses it. */
function ensureMetricsDatabase() {
  const cwd = `${root}/.cache/metrics-database`;
  if (existsSync(`${cwd}/usr/bin/victoria-metrics`)) return;
  mkdirSync(cwd, { recursive: true });
  const run = (command, ...words) => spawnSync(command, words, { cwd, stdio: "ignore" }).status === 0;
  const download = () => run("apt-get", "download", "victoria-metrics");
  const isDownloaded = download() || (run("apt-get", "update") && download());
  const file = isDownloaded ? readdirSync(cwd).find((name) => name.endsWith(".deb")) : undefined;
  if (file === undefined || !run("dpkg-deb", "--extract", file, "."))
    say("VictoriaMetrics could not be unpacked; its test will be skipped");
}

/** Neither Debian 12 nor conda-forge packages it. */
function ensureCrictl() {
  if (onPath("crictl") || existsSync(`${toolsFolder}/bin/crictl`)) return;
  const options = { stdio: ["ignore", 2, 2], env: { ...environment(), GOBIN: `${toolsFolder}/bin`, CGO_ENABLED: "0" } };
  if (spawnSync("go", ["install", "sigs.k8s.io/cri-tools/cmd/crictl@v1.37.0"], options).status !== 0)
    say("crictl could not be built with Go; its test will be skipped");
}

/** Installs `command` into the tools folder, unless it exists. */
function ensureFromCondaForge(command) {
  if (onPath(command) || existsSync(`${toolsFolder}/bin/${command}`)) return;
  const wanted = condaForge[command];
  if (!onPath("micromamba")) return say(`${command} is missing: install it or micromamba, or its tests cannot run`);
  say(`installing ${wanted} from conda-forge …`);
  const action = existsSync(`${toolsFolder}/conda-meta`) ? "install" : "create";
  const words = [action, "--yes", "--quiet", "--prefix", toolsFolder, "--channel", "conda-forge", wanted];
  if (spawnSync("micromamba", words, { stdio: ["ignore", 2, 2] }).status !== 0)
    say(`${wanted} could not be installed; its tests cannot run`);
}

module.exports = {
  ensureFromCondaForge,
  ensureNightlyPrograms,
  ensureReleasePrograms,
  ensureTestPrograms,
  ensureVmPrograms,
};
