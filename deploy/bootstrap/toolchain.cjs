// Runs with nothing installed: brings the dependencies, and finds the tools that the cluster and the tests use.
// Everything after it is TypeScript. An older Node.js must be able to parse this folder, to say that it is too old.
"use strict";

const { spawnSync } = require("node:child_process");
const { createHash } = require("node:crypto");
const { existsSync, readFileSync, statSync, writeFileSync } = require("node:fs");
const { delimiter, dirname, join, resolve } = require("node:path");

const root = resolve(__dirname, "../..");
const stamp = join(root, "node_modules", ".keelson-lock");
const nodeMajorMin = 26;
/** Programs for tests that Debian does not package. */
const toolsFolder = join(root, ".cache/tools");

/** Debian packages that start a service of their own, and its unit. Keelson needs only their programs. */
const serviceUnits = {
  containerd: "containerd.service",
  "docker-registry": "docker-registry.service",
  "etcd-server": "etcd.service",
  haproxy: "haproxy.service",
  "nats-server": "nats-server.service",
  nginx: "nginx.service",
  patroni: "patroni.service",
  postgresql: "postgresql.service",
};

/** An installed package has built JavaScript and all that it needs; a checkout runs its sources. */
const isCheckout = existsSync(join(root, "services"));

/** Checks the version of Node.js, and installs dependencies when node_modules is missing or older than the lock file. */
function ensureDependencies() {
  if (Number.parseInt(process.versions.node, 10) < nodeMajorMin)
    fail(`Node.js ${nodeMajorMin} or later is needed, and ${process.execPath} is ${process.versions.node}`);
  if (!isCheckout) return requireBuilt();
  if (process.platform === "win32")
    fail("a checkout cannot be run or packed on Windows: install a release's package file, or run npm pack in WSL");
  const lock = createHash("sha256")
    .update(readFileSync(join(root, "package-lock.json")))
    .digest("hex");
  if (existsSync(stamp) && readFileSync(stamp, "utf8") === lock) return;
  if (installedByHand()) return;
  say("installing dependencies (npm install) …");
  const started = Date.now();
  // Not `npm ci`: it refuses a lock file from which a registry's missing builds for other platforms are absent.
  // Every version is pinned, here and in the lock file, so that both install the same.
  const flags = ["--ignore-scripts", "--no-audit", "--no-fund", "--loglevel=error"];
  // An npm that runs this script passes its own options on: `npm pack --dry-run`, `npm install --global --omit=dev`.
  const here = ["--no-dry-run", "--no-global", "--include=dev", "--include=optional", `--prefix=${root}`];
  const npm = spawnSync("npm", ["install", ...flags, ...here], {
    cwd: root,
    stdio: ["ignore", "ignore", "inherit"],
  });
  if (npm.status !== 0) fail("npm install failed; is the npm registry reachable?");
  writeFileSync(stamp, lock);
  say(`dependencies installed in ${Math.round((Date.now() - started) / 1000)} s`);
}

/** npm builds a git URL before it installs it, except for a global installation. */
function requireBuilt() {
  if (existsSync(join(root, "dist"))) return;
  fail(
    'this copy was installed without being built. From git, install with: npm install -g "$(npm pack --silent URL)"',
  );
}

/** True after an `npm install` or `npm ci` that was run directly: npm notes what it installed, and when. */
function installedByHand() {
  const note = join(root, "node_modules", ".package-lock.json");
  return existsSync(note) && statSync(note).mtimeMs >= statSync(join(root, "package-lock.json")).mtimeMs;
}

function onPath(command) {
  // Debian keeps servers in sbin, which ordinary users do not have on their PATH.
  const directories = [...(process.env.PATH ?? "").split(delimiter), "/usr/local/sbin", "/usr/sbin"];
  return directories.some((directory) => existsSync(join(directory, command)));
}

/** Installs Debian packages if that needs no prompt; returns whether `command` exists afterwards. */
function ensureTool(command, debianPackage) {
  return onPath(command) || (install([debianPackage]) && onPath(command));
}

/** The same for several at once: `programs` maps commands to packages. Returns the commands that are still missing. */
function ensureTools(programs) {
  const missing = Object.keys(programs).filter((command) => !onPath(command));
  if (missing.length > 1) install(missing.map((command) => programs[command]));
  // One package that this distribution lacks makes apt-get install none.
  return missing.filter((command) => !ensureTool(command, programs[command]));
}

/** What a cluster needs beside Node. */
function ensureClusterPrograms(args) {
  if (process.platform !== "linux") return; // `keelson up` says that it needs Linux
  if (!ensureTool("nats-server", "nats-server")) {
    say("nats-server could not be installed; the cluster will start without its event log");
  }
  if (!args.some((word) => /^--?runtime=?hollow$/.test(word)) && !args.includes("hollow")) ensureNodePrograms();
}

/** What nodes with real containers need. If it is unavailable, nodes are simulated, and `keelson up` says why. */
function ensureNodePrograms() {
  if (process.platform !== "linux") return;
  const programs = JSON.parse(
    readFileSync(
      join(root, isCheckout ? "." : "dist", "libs/installer/components/src/containerd/node-programs.json"),
      "utf8",
    ),
  );
  const missing = Object.keys(programs).filter((program) => !(program.startsWith("/") ? existsSync : onPath)(program));
  if (missing.length > 0) install([...new Set(missing.map((program) => programs[program]))]);
}

/** Returns false at once if a password prompt would be needed. */
function install(debianPackages) {
  const isRoot = typeof process.getuid === "function" && process.getuid() === 0;
  if (!isRoot || !onPath("apt-get")) return false;
  say(`installing ${debianPackages.join(", ")} …`);
  const quiet = { stdio: ["ignore", "ignore", "ignore"], env: { ...process.env, DEBIAN_FRONTEND: "noninteractive" } };
  const apt = () =>
    spawnSync("apt-get", ["install", "-y", "--no-install-recommends", ...debianPackages], quiet).status === 0;
  const units = debianPackages.flatMap((name) => serviceUnits[name] ?? []);
  return withoutStarting(units, () => {
    if (apt()) return true;
    spawnSync("apt-get", ["update"], quiet);
    return apt();
  });
}

/** Keeps systemd from starting the units during the installation and at boot: they would take the ports of a cluster. */
function withoutStarting(units, installPackages) {
  // A unit that exists already is the administrator's.
  const added = units.filter((unit) => spawnSync("systemctl", ["cat", unit], { stdio: "ignore" }).status !== 0);
  const systemctl = (...words) => {
    for (const unit of added) spawnSync("systemctl", [...words, unit], { stdio: "ignore" });
  };
  systemctl("mask", "--runtime");
  const isInstalled = installPackages();
  systemctl("unmask", "--runtime");
  systemctl("disable");
  return isInstalled;
}

/** Environment for the product's commands. They run the user's programs, so the user's PATH comes first. */
function userEnvironment() {
  const fallbacks = [dirname(process.execPath), ...(isCheckout ? [join(toolsFolder, "bin")] : [])];
  const PATH = [process.env.PATH, ...fallbacks].filter(Boolean).join(delimiter);
  // Otherwise Windows looks for every program in the current folder first.
  const windows = process.platform === "win32" ? { NoDefaultCurrentDirectoryInExePath: "1" } : {};
  return { ...process.env, ...windows, PATH };
}

/** Environment for the checkout's scripts: this Node.js and the packages' binaries first on PATH. */
function environment() {
  const directories = [dirname(process.execPath), join(root, "node_modules", ".bin")];
  const tools = isCheckout ? [join(toolsFolder, "bin")] : [];
  return { ...process.env, PATH: [...directories, process.env.PATH ?? "", ...tools].join(delimiter) };
}

function say(text) {
  process.stderr.write(`${text}\n`);
}

function fail(text) {
  say(`keelson: ${text}`);
  process.exit(1);
}

module.exports = {
  ensureClusterPrograms,
  ensureDependencies,
  ensureNodePrograms,
  ensureTool,
  ensureTools,
  environment,
  fail,
  install,
  isCheckout,
  onPath,
  root,
  say,
  toolsFolder,
  userEnvironment,
};
