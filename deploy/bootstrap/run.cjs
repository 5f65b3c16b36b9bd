// What `npm start`, `npm test` and `npm run …` do, from a fresh clone.
"use strict";

const { spawnSync } = require("node:child_process");
const { join } = require("node:path");
const { handOver } = require("./hand-over.cjs");
const { compiledOnce, handToMain } = require("./hand-to-main.cjs");
const {
  ensureFromCondaForge,
  ensureNightlyPrograms,
  ensureReleasePrograms,
  ensureTestPrograms,
  ensureVmPrograms,
} = require("./test-programs.cjs");
const {
  ensureClusterPrograms,
  ensureDependencies,
  ensureTool,
  environment,
  fail,
  install,
  root,
  say,
} = require("./toolchain.cjs");

const asksForHelp = (args) => args.some((word) => /^--?h(elp)?$/.test(word));

const buildPackage = () =>
  handOver(process.execPath, [join(root, "deploy/package/main.ts"), "--npm"], { env: environment(), cwd: root });

const commands = {
  start: (args) => {
    process.chdir(root);
    // It does all set-up and asks nothing.
    const settings = { KEELSON_RUNTIME: process.env.KEELSON_RUNTIME || "auto" };
    handToMain("services/cli/src", ["up", "--install-packages", ...args], { settings });
  },
  test: (args) => {
    ensureTestPrograms((process.env.KEELSON_TESTS || "quick") !== "quick" || /^(true|1)$/i.test(process.env.CI ?? ""));
    handOver(process.execPath, [join(root, "test/run.ts"), ...args], { env: compiledOnce(), cwd: root });
  },
  unit: (args) =>
    handOver("vitest", [...(args.includes("--watch") ? [] : ["run"]), ...args], { env: environment(), cwd: root }),
  nightly: (args) => {
    if (args.includes("--release")) return commands.release(args.filter((word) => word !== "--release"));
    if (!asksForHelp(args) && !args.includes("--dry-run")) ensureNightlyPrograms();
    handOver(process.execPath, [join(root, "test/runners/nightly/main.ts"), ...args], {
      env: compiledOnce(),
      cwd: root,
    });
  },
  release: (args) => {
    if (!asksForHelp(args) && !args.includes("--dry-run")) ensureReleasePrograms();
    handOver(process.execPath, [join(root, "test/runners/nightly/release/main.ts"), ...args], {
      env: compiledOnce(),
      cwd: root,
    });
  },
  check: (flags) => {
    const unknown = flags.find((flag) => flag !== "--no-tidy");
    if (unknown !== undefined) fail(`check takes only --no-tidy, not ${unknown}`);
    const { staticChecks, tidy } = require("./checks.cjs");
    for (const [command, ...args] of flags.length > 0 ? staticChecks : [...staticChecks, tidy]) {
      const result = spawnSync(command, args, { cwd: root, env: environment(), stdio: "inherit" });
      if (result.status !== 0) fail(`${command} ${args.join(" ")} found problems`);
    }
  },
  gen: () => {
    if (!ensureTool("protoc", "protobuf-compiler")) fail("protoc is missing: install it and run again");
    handOver(process.execPath, [join(root, "libs/platform/wire/gen/main.ts")], { env: environment(), cwd: root });
  },
  docs: () => handOver(process.execPath, [join(root, "test/static/docs/main.ts")], { env: environment(), cwd: root }),
  e2e: (args) =>
    handOver("vitest", ["run", "--config", "test/e2e/vitest.config.ts", ...args], { env: compiledOnce(), cwd: root }),
  conformance: (args) => {
    if (!process.env.KUBECONFIG && !args.includes("--list")) ensureClusterPrograms([]);
    if (!ensureTool("kubectl", "kubernetes-client"))
      say("kubectl is missing: tests that run commands in pods will fail");
    handOver(process.execPath, [join(root, "test/interop/conformance/main.ts"), ...args], {
      env: environment(),
      cwd: root,
    });
  },
  machines: (args) => {
    if (args[0] === "up") ensureClusterPrograms([]);
    handOver(process.execPath, [join(root, "test/fixtures/machines/main.ts"), ...args], {
      env: environment(),
      cwd: root,
    });
  },
  vm: (args) => {
    if (!asksForHelp(args)) ensureVmPrograms();
    handOver(process.execPath, [join(root, "test/interop/vm/main.ts"), ...args], { env: environment(), cwd: root });
  },
  platforms: (args) => {
    if (!install(["mmdebstrap", "iproute2", "qemu-user", "libstdc++6-arm64-cross", "libatomic1-arm64-cross"]))
      fail("this needs root on Debian");
    handOver(process.execPath, [join(root, "test/interop/platforms/main.ts"), ...args], { env: environment() });
  },
  "plan-parity": (args) => {
    ensureFromCondaForge("kube-apiserver");
    handOver(process.execPath, [join(root, "test/plan/main.ts"), ...args], { env: environment(), cwd: root });
  },
  recording: (args) => {
    for (const program of ["kube-apiserver", "kubelet"]) ensureFromCondaForge(program);
    handOver(process.execPath, [join(root, "test/judges/history/recording/main.ts"), ...args], {
      env: environment(),
      cwd: root,
    });
  },
  operators: (args) => {
    if (!process.env.KUBECONFIG) ensureClusterPrograms(["--runtime=hollow"]);
    if (!ensureTool("kubectl", "kubernetes-client")) fail("kubectl is missing, and nothing can be proved without it");
    handOver(process.execPath, [join(root, "test/interop/operators/main.ts"), ...args], {
      env: environment(),
      cwd: root,
    });
  },
  chaos: (args) => {
    const tools = [
      ["nats-server", "nats-server"],
      ["strace", "strace"],
      ["nft", "nftables"],
      ["faketime", "faketime"],
    ];
    for (const [tool, debianPackage] of args[0] === "list" ? [] : tools) {
      if (!ensureTool(tool, debianPackage)) say(`${tool} is missing: scenarios that need it are skipped`);
    }
    handOver(process.execPath, [join(root, "chaos/run.ts"), ...args], { env: environment(), cwd: root });
  },
  // `npm run sim -- planted …` hunts planted bugs instead.
  sim: ([first, ...rest]) => {
    const planted = first === "planted";
    const script = join(root, `test/sim/${planted ? "planted/" : ""}main.ts`);
    const args = planted || first === undefined ? rest : [first, ...rest];
    handOver(process.execPath, [script, ...args], { env: compiledOnce(), cwd: root });
  },
  parity: (args) => {
    if (!ensureTool("etcd", "etcd-server")) say("etcd is missing: there is nothing to compare with");
    handOver(process.execPath, [join(root, "test/parity/main.ts"), ...args], { env: environment(), cwd: root });
  },
  package: () => buildPackage(),
  // npm runs this after every installation of the checkout's dependencies. It sets the variable only if the checkout is its
  // own clone of a git URL, which it packs next without running `prepack`.
  "package-clone": () => {
    if (process.env._PACOTE_NO_PREPARE_) buildPackage();
  },
  deb: (args) =>
    handOver(process.execPath, [join(root, "deploy/package/debian/main.ts"), ...args], { env: environment() }),
  images: (args) =>
    handOver(process.execPath, [join(root, "deploy/package/images/main.ts"), ...args], { env: environment() }),
  compat: (args) =>
    handOver(process.execPath, [join(root, "test/compat/main.ts"), ...args], { env: environment(), cwd: root }),
  abuse: (args) =>
    handOver(process.execPath, [join(root, "test/judges/abuse/main.ts"), ...args], { env: environment(), cwd: root }),
  soak: (args) =>
    handOver(process.execPath, [join(root, "test/soak/main.ts"), ...args], { env: environment(), cwd: root }),
  bench: (args) =>
    handOver(process.execPath, [join(root, "test/bench/main.ts"), ...args], { env: environment(), cwd: root }),
};

const [name, ...args] = process.argv.slice(2);
const command = commands[name];
if (command === undefined) fail(`no such command: ${name}`);
if (name !== "package-clone") ensureDependencies();
command(args);
