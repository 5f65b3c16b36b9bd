// Proves that a member with an unusable data directory exits with a line that names the cause, and changes nothing in
// it.
import { execFileSync, spawn, spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import {
  cpSync,
  globSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { rootCertificates } from "node:tls";
import { afterAll, beforeEach, describe, expect, test } from "vitest";
import { freePorts } from "../harness/free-ports.ts";
import { storeMain } from "../harness/store-members.ts";
import { sleep } from "./store-processes.ts";

const root = mkdtempSync(join(tmpdir(), "keelson-bad-directory-"));
const kept = join(root, "kept");
const archive = join(import.meta.dirname, "../compat/format-1/store.tar.gz");
const [clientPort, peerPort] = await freePorts(2);
mkdirSync(kept);
execFileSync("tar", ["-xzf", archive, "-C", kept]);
let directory = "";
let rounds = 0;

beforeEach(() => {
  directory = join(root, `m${++rounds}`);
  cpSync(join(kept, "m1"), directory, { recursive: true });
});

afterAll(() => rmSync(root, { recursive: true, force: true }));

/** The member whose directory is kept; it listens elsewhere. */
function command(dataDir: string): string[] {
  const peerUrl = "http://127.0.0.1:7402";
  const flags = {
    name: "m1",
    "data-dir": dataDir,
    "listen-client-urls": `http://127.0.0.1:${clientPort}`,
    "listen-peer-urls": `http://127.0.0.1:${peerPort}`,
    "initial-advertise-peer-urls": peerUrl,
    "initial-cluster": `m1=${peerUrl}`,
    "initial-cluster-token": "e2e",
  };
  return [storeMain, ...Object.entries(flags).map(([name, value]) => `--${name}=${value}`)];
}

/** Starts the member where it must not start; returns the one line it says, besides its attempt at a repair. */
function refusal(dataDir = directory): string {
  const before = digest(dataDir);
  const ran = spawnSync(process.execPath, command(dataDir), { encoding: "utf8", timeout: 90_000 });
  const all = `${ran.stdout}${ran.stderr}`.trim().split("\n");
  const lines = all.filter((line) => !/restarts to repair itself|repairing this member/.test(line));
  expect(lines, "one line").toHaveLength(1);
  expect(ran.status).toBe(1);
  expect(digest(dataDir)).toEqual(before);
  return lines[0]?.replace(/^keelson-store: /, "").replaceAll(dataDir, "DIR") ?? "";
}

/** Every file with a hash of what is in it. Locks hold nothing. */
function digest(dataDir: string): string[] {
  return globSync("**", { cwd: dataDir })
    .filter((name) => !/(^|\/)lock(\.mdb)?$/.test(name) && statSync(join(dataDir, name)).isFile())
    .map(
      (name) =>
        `${name} ${createHash("sha256")
          .update(readFileSync(join(dataDir, name)))
          .digest("hex")}`,
    )
    .sort();
}

describe("a data directory", () => {
  test("of a later version is left to that", () => {
    const path = join(directory, "identity.json");
    writeFileSync(path, readFileSync(path, "utf8").replace('"version":1', '"version":2'));
    expect(refusal()).toBe(
      "the data directory DIR has format 2, this version reads up to format 1: start the version that wrote it, or a later one (store.newer-data)",
    );
  });

  test("that was restored or copied in part is named", () => {
    rmSync(join(directory, "wal"), { recursive: true });
    const tables = join(directory, "data/data.mdb");
    truncateSync(tables, 60_000);
    expect(refusal()).toMatch(/^the database is damaged, and DIR\/wal has no log/);

    cpSync(join(kept, "m1/data/data.mdb"), tables);
    expect(refusal()).toMatch(/^the state does not belong to this log: its applied index is \d+, but there is no log/);

    rmSync(join(directory, "identity.json"));
    expect(refusal()).toMatch(/^the data directory DIR is incomplete: it has data, but no identity\.json/);
  });

  test("that another process has is left to it, also from another container", { timeout: 120_000 }, async () => {
    const first = spawn(process.execPath, command(directory), { stdio: "ignore" });
    try {
      for (let i = 0; i < 600 && (await ready()) !== 200; i++) await sleep(100);
      const start = (...prefix: readonly string[]): string =>
        spawnSync("env", [...prefix, process.execPath, ...command(directory)], { encoding: "utf8" }).stderr;
      expect(start()).toBe(
        `keelson-store: the data directory ${directory} is in use by another process (dir.locked)\n`,
      );
      if (process.getuid?.() === 0)
        expect(start("unshare", "--net")).toContain("perhaps of another container (dir.locked)\n");
      expect(await ready()).toBe(200);
    } finally {
      first.kill("SIGKILL");
    }
  });
});

test.each(["client", "peer"])("a %s revocation list that cannot be read stops the start", (port) => {
  const list = join(root, "missing.crl");
  const ca = join(root, "ca.pem");
  writeFileSync(ca, rootCertificates[0] ?? "");
  const tls =
    port === "client"
      ? ["--auto-tls", `--trusted-ca-file=${ca}`, `--listen-client-urls=https://127.0.0.1:${clientPort}`]
      : ["--peer-auto-tls", `--peer-trusted-ca-file=${ca}`, `--listen-peer-urls=https://127.0.0.1:${peerPort}`];
  const args = [...command(directory), ...tls, `--${port}-crl-file=${list}`];
  const ran = spawnSync(process.execPath, args, { encoding: "utf8", timeout: 30_000 });
  expect(ran.stderr).toContain(`cannot read the certificate revocation list ${list}`);
  expect(ran.status).toBe(1);
});

// Needs root to mount a small disk.
describe.skipIf(process.platform !== "linux" || process.getuid?.() !== 0)("a disk", () => {
  const disk = join(root, "disk");
  const mounted = (use: () => void): void => {
    mkdirSync(disk, { recursive: true });
    execFileSync("mount", ["-t", "tmpfs", "-o", "size=48m", "tmpfs", disk]);
    try {
      use();
    } finally {
      execFileSync("umount", [disk]);
    }
  };

  test("that is too full for a new member, or read-only, is named before anything is written", () => {
    mounted(() => {
      const dataDir = join(disk, "m1");
      cpSync(directory, dataDir, { recursive: true });
      spawnSync("dd", ["if=/dev/zero", `of=${join(disk, "fill")}`, "bs=64k"]);
      expect(refusal(join(disk, "new"))).toMatch(/^the disk of the data directory DIR is full: 0\.\d MiB are free/);
      execFileSync("mount", ["-o", "remount,ro", disk]);
      expect(refusal(dataDir)).toMatch(/^cannot write to the data directory DIR: EROFS: read-only file system/);
    });
  });
});

async function ready(): Promise<number> {
  try {
    return (await fetch(`http://127.0.0.1:${clientPort}/readyz`)).status;
  } catch {
    return 0; // it does not listen yet
  }
}
