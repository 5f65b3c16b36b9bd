// Proves that the package which `npm pack` makes runs by itself: the command, each program it brings, and the client. And the
// same of Debian's package, whose units systemd accepts, and of the container images.
import { execFileSync, spawn } from "node:child_process";
import {
  chmodSync,
  copyFileSync,
  globSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { basename, dirname, join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { productVersion } from "@keelson/base";
import { repository } from "../static/docs/documents.ts";
import { freePorts } from "../harness/free-ports.ts";
import { plainEnvironment } from "../runners/suite/bundled-programs.ts";
import { loadLateModules } from "./late-modules.ts";
import { eventually, onPath, runCommand, temporaryDirectory } from "./local-cluster.ts";

const home = temporaryDirectory("package");
Object.assign(process.env, plainEnvironment);

// This leaves the built JavaScript in dist/, for Debian's package too.
beforeAll(() => {
  execFileSync("npm", ["pack", "--silent", "--pack-destination", home], { cwd: repository, stdio: "pipe" });
}, 180_000);

afterAll(() => rmSync(home, { recursive: true, force: true }));

/** The page, and the files that it names, are served without a bundler. */
async function checkDashboard(program: string, env: Record<string, string>): Promise<void> {
  const [port = 0] = await freePorts(1);
  const origin = `http://127.0.0.1:${port}`;
  const child = spawn(
    program,
    ["dashboard", `--public-url=${origin}`, `--port=${port}`, "--server=https://127.0.0.1:1"],
    { env, stdio: "ignore" },
  );
  try {
    const page = await eventually("the dashboard", async () => (await fetch(origin)).text());
    const statuses = page.match(/\/assets\/[^"]+/g)?.map(async (path) => (await fetch(origin + path)).status);
    expect(await Promise.all(statuses ?? [])).toEqual([200, 200, 200]);
  } finally {
    child.kill();
  }
}

/** The megabytes that an installation may take. */
const installedMbMax = 120;
const prefix = join(home, "prefix");
const packageFolder = join(prefix, "lib/node_modules/keelson");

test("the package file installs without warnings, within its size, and with every program and module", async () => {
  const [packed = ""] = readdirSync(home).filter((name) => name.endsWith(".tgz"));
  const install = ["install", "--global", "--prefix", prefix, "--prefer-offline", "--loglevel=warn", "--no-audit"];
  expect(await runCommand("npm", [...install, join(home, packed)])).toMatchObject({ code: 0, err: "" });
  const megabytes = Number.parseInt(execFileSync("du", ["-sm", prefix], { encoding: "utf8" }), 10);
  expect(megabytes).toBeLessThanOrEqual(installedMbMax);

  const env = { PATH: `${dirname(process.execPath)}:/usr/bin:/bin`, HOME: home };
  const versions = readdirSync(join(prefix, "bin")).map((name) => {
    const said = execFileSync(join(prefix, "bin", name), ["--version"], { env, encoding: "utf8" });
    return `${name}: ${said.split("\n", 1)[0]}`;
  });
  expect(versions).toContain(`kubectl-keelson: keelson ${productVersion}`);
  expect(versions.filter((line) => /^(?:kubectl-)?(\S+): \1 (\S+)$/.exec(line)?.[2] !== productVersion)).toEqual([]);

  const libraries = `import { connect } from "keelson/client"; import { startCluster } from "keelson/testing";
    import { follow } from "keelson/feed";
    const koffi = process.getBuiltinModule("module").createRequire("${packageFolder}/dist/")("koffi");
    process.stdout.write([connect, startCluster, follow, koffi.load].map((one) => typeof one).join());`;
  const loaded = execFileSync(process.execPath, ["-e", libraries], { cwd: join(prefix, "lib"), encoding: "utf8" });
  expect(loaded).toBe("function,function,function,function");
  expect(await loadLateModules(join(packageFolder, "dist/programs"))).toContain("bcrypt");
  expect(globSync("**/{agnhost,*.map,run.cjs}", { cwd: packageFolder })).toEqual([]);
}, 180_000);

test("the installed command kills a store's leader and writes the report, without root", async () => {
  // Another user has no access to this checkout's Node.js.
  const place = join(home, "chaos");
  mkdirSync(place);
  copyFileSync(process.execPath, join(place, "node"));
  chmodSync(home, 0o755);
  chmodSync(place, 0o777);
  const user = process.getuid?.() === 0 ? ["setpriv", "--reuid=65534", "--regid=65534", "--clear-groups"] : [];
  const env = ["-i", "-C", place, `HOME=${place}`, `TMPDIR=${place}`, `PATH=${place}:/usr/bin:/bin`];
  const chaos = (...words: string[]) =>
    runCommand("env", [...env, ...user, join(prefix, "bin/keelson"), "chaos", ...words]);

  const { out, err } = await chaos("leader-kill", "--faults=1", "--port-base=30740", "--report-dir=.");
  // The verdict also depends on the recovery time, and so on the machine's load.
  expect(out, err).toMatch(/ [1-9]\d* leader changes.*\n +no violation: linearizability/);
  expect(readFileSync(join(place, "leader-kill.html"), "utf8")).toContain("kill -9 store-");
  expect((await chaos("power-loss")).err).toContain("need root or a checkout");
}, 180_000);

test("the types of the package's libraries are complete", async () => {
  const project = join(prefix, "lib");
  writeFileSync(
    join(project, "user.mts"),
    'export * from "keelson/client";\nexport * as testing from "keelson/testing";\nexport * as feed from "keelson/feed";\n',
  );
  const types = ["--types", "node", "--typeRoots", join(repository, "node_modules/@types")];
  const tsc = ["-C", project, "tsc", "--noEmit", "--strict", "--module", "nodenext", ...types, "user.mts"];
  expect(await runCommand("env", tsc)).toEqual({ code: 0, out: "", err: "" });
});

test.skipIf(!onPath("dpkg-deb"))(
  "Debian's package runs from where it was unpacked (skipped without dpkg)",
  async () => {
    const build = ["deploy/package/debian/main.ts", "--built", "--compression=none", "--out", home];
    const file = execFileSync(process.execPath, build, { cwd: repository, encoding: "utf8", stdio: "pipe" }).trim();
    expect(await runCommand("env", ["-C", home, "sha256sum", "--check", "SHA256SUMS"])).toMatchObject({ code: 0 });
    const dates = execFileSync("dpkg-deb", ["--contents", file], { encoding: "utf8" }).matchAll(
      / (\d{4}-\S+ \S+) \.\//g,
    );
    expect(new Set([...dates].map(([, date]) => date)).size).toBe(1);
    const root = join(home, "root");
    execFileSync("dpkg-deb", ["--extract", file, root]);

    // Nothing of this checkout's Node may help.
    const env = { PATH: "/usr/bin:/bin", HOME: home };
    const said = execFileSync(join(root, "usr/bin/keelson"), ["--version"], { env, encoding: "utf8" });
    expect(said).toBe(`keelson ${productVersion}\n`);
    const installed = join(root, "usr/lib/keelson");
    expect(await loadLateModules(join(installed, "dist/programs"), join(installed, "bin/node"))).toContain("bcrypt");
    await checkDashboard(join(root, "usr/bin/keelson"), env);
    const [client = 0, peer = 0] = await freePorts(2);
    const settings = {
      ETCD_DATA_DIR: join(home, "store"),
      ETCD_LISTEN_CLIENT_URLS: `http://127.0.0.1:${client}`,
      ETCD_LISTEN_PEER_URLS: `http://127.0.0.1:${peer}`,
    };
    const store = spawn(join(root, "usr/bin/keelson-store"), [], { env: { ...env, ...settings }, stdio: "ignore" });
    try {
      await eventually("the store", async () => (await fetch(`http://127.0.0.1:${client}/readyz`)).ok);
      const user = { method: "POST", body: JSON.stringify({ name: "ada", password: "pw" }) };
      const added = await fetch(`http://127.0.0.1:${client}/v3/auth/user/add`, user);
      expect(added.status, await added.text()).toBe(200);
      expect(readFileSync(`/proc/${store.pid}/comm`, "utf8")).toBe("keelson-store\n");
    } finally {
      store.kill();
    }
    if (!onPath("systemd-analyze")) return;
    for (const unit of globSync(join(root, "usr/lib/systemd/system/*.service"))) {
      const copy = join(home, basename(unit));
      // Pages of the manual and programs are looked for on this machine.
      const text = readFileSync(unit, "utf8").replace(/^Documentation=.*\n/m, "");
      writeFileSync(copy, text.replaceAll("=/usr/bin/", `=${root}/usr/bin/`));
      expect(await runCommand("systemd-analyze", ["verify", copy])).toEqual({ code: 0, out: "", err: "" });
    }
  },
  180_000,
);

test.skipIf(process.getuid?.() !== 0)(
  "the store's image has all that its program needs (needs root)",
  () => {
    const build = ["deploy/package/images/main.ts", "--built", "--out", home];
    const built = execFileSync(process.execPath, build, { cwd: repository, encoding: "utf8" });
    const archive = /^keelson\.local\/keelson-store:\S+\t(.+)$/m.exec(built)?.[1] ?? "";
    const [image, root] = [join(home, "image"), join(home, "image-root")];
    for (const folder of [image, root]) mkdirSync(folder);
    execFileSync("tar", ["-xf", archive, "-C", image]);
    const [saved] = JSON.parse(readFileSync(join(image, "manifest.json"), "utf8")) as [{ readonly Layers: string[] }];
    for (const layer of saved.Layers) execFileSync("tar", ["-xf", join(image, layer), "-C", root]);
    const env = { PATH: "/usr/sbin:/usr/bin:/sbin:/bin" };
    const said = execFileSync("chroot", [root, "/usr/bin/keelson-store", "--version"], { env, encoding: "utf8" });
    expect(said.split("\n", 1)).toEqual([`keelson-store ${productVersion}`]);
  },
  180_000,
);
