// Installs the programs that tests run. A test whose program is missing is skipped, which fails the run under CI.
"use strict";

const { spawnSync } = require("node:child_process");
const { existsSync } = require("node:fs");
const { ensureNodePrograms, ensureTools, onPath, say, toolsFolder } = require("./toolchain.cjs");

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
  strace: "strace",
  sysctl: "procps",
  "systemd-analyze": "systemd",
  zsh: "zsh",
};

/** S3-compatible storage for the tests of backups. Debian does not package it. */
const seaweedFs = "seaweedfs=4.18";

/** `isComplete`: for every test, not only those of a plain `npm test`. */
function ensureTestPrograms(isComplete) {
  const missing = ensureTools(isComplete ? { ...quick, ...complete } : quick);
  if (missing.length > 0) say(`missing programs: ${missing.join(", ")}; tests that need them will be skipped`);
  if (!isComplete) return;
  ensureNodePrograms();
  ensureSeaweedFs();
}

function ensureNightlyPrograms() {
  ensureTestPrograms(true);
  if (ensureTools({ pg_lsclusters: "postgresql" }).length > 0)
    say("PostgreSQL is missing; the power cut test will be skipped");
  ensureCrictl();
}

/** Neither Debian 12 nor conda-forge packages it. */
function ensureCrictl() {
  if (onPath("crictl") || existsSync(`${toolsFolder}/bin/crictl`)) return;
  const options = { stdio: ["ignore", 2, 2], env: { ...process.env, GOBIN: `${toolsFolder}/bin`, CGO_ENABLED: "0" } };
  if (spawnSync("go", ["install", "sigs.k8s.io/cri-tools/cmd/crictl@v1.37.0"], options).status !== 0)
    say("crictl could not be built with Go; its test will be skipped");
}

function ensureSeaweedFs() {
  if (onPath("weed") || existsSync(`${toolsFolder}/bin/weed`)) return;
  if (!onPath("micromamba"))
    return say("weed is missing: install micromamba or SeaweedFS, or tests of S3 will be skipped");
  say(`installing ${seaweedFs} from conda-forge …`);
  const create = ["create", "--yes", "--quiet", "--prefix", toolsFolder, "--channel", "conda-forge", seaweedFs];
  if (spawnSync("micromamba", create, { stdio: ["ignore", 2, 2] }).status !== 0)
    say("SeaweedFS could not be installed; tests of S3 will be skipped");
}

module.exports = { ensureNightlyPrograms, ensureTestPrograms };
