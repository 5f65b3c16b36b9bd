// Proves that `keelson` in the foreground is a service as systemd wants it: it says when it is ready, feeds the
// watchdog, says that it stops, ends with 0 after SIGTERM, and writes lines with priorities.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, existsSync, fstatSync, openSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { repository } from "../static/docs/documents.ts";
import { cliMain, eventually, onPath, processesOf, runCommand, temporaryDirectory } from "./local-cluster.ts";

test.skipIf(!onPath("systemd-analyze"))("the unit file of the manual is one (skipped without systemd)", async () => {
  const directory = temporaryDirectory("unit");
  const page = readFileSync(join(repository, "docs/start/install.md"), "utf8");
  const unit = /^```ini\n([\s\S]*?)^```/m.exec(page)?.[1] ?? "";
  writeFileSync(join(directory, "keelson-up.service"), unit.replace("/usr/local/bin/keelson", "/bin/true"));
  const ran = await runCommand("systemd-analyze", ["verify", join(directory, "keelson-up.service")]);
  expect(unit).toContain("Type=notify");
  expect(ran).toEqual({ code: 0, out: "", err: "" });
  rmSync(directory, { recursive: true, force: true });
});

/** Prints each datagram that arrives: Node has no such sockets. */
const listener = `use Socket; $| = 1;
socket(my $s, AF_UNIX, SOCK_DGRAM, 0); bind($s, sockaddr_un($ARGV[0])) || die $!;
while (defined recv($s, my $text, 4096, 0)) { print "$text\\n" }`;

test("systemd is told", async () => {
  const dataDir = temporaryDirectory("systemd");
  const socket = join(dataDir, "notify");
  const manager = spawn("perl", ["-e", listener, socket], { stdio: ["ignore", "pipe", "inherit"] });
  let told = "";
  manager.stdout.setEncoding("utf8").on("data", (text: string) => (told += text));
  await eventually("the socket", async () => existsSync(socket));
  const journalFile = join(dataDir, "journal");
  const journal = openSync(journalFile, "w");
  const { dev, ino } = fstatSync(journal);
  const words = ["store", "up", "--members=1", "--port-base=28000", "--data-dir", join(dataDir, "store")];
  const service = spawn(process.execPath, [cliMain, ...words], {
    env: { ...process.env, NOTIFY_SOCKET: socket, WATCHDOG_USEC: "400000", JOURNAL_STREAM: `${dev}:${ino}` },
    stdio: ["ignore", "ignore", journal],
  });
  closeSync(journal);
  try {
    await eventually("READY=1", async () => told.includes("READY=1"), 60_000);
    expect(told).not.toContain("WATCHDOG=1");
    await eventually("WATCHDOG=1", async () => told.includes("WATCHDOG=1"));
    const pid = /"store-1",[^}]*"pid": (\d+)/.exec(
      readFileSync(join(dataDir, "store/run/processes.json"), "utf8"),
    )?.[1];
    expect(readFileSync(`/proc/${pid}/environ`, "utf8")).not.toContain("NOTIFY_SOCKET");
    process.kill(Number(pid), "SIGKILL");
    await eventually("the news", async () => readFileSync(journalFile, "utf8").includes("is being restarted"));
    const exited = once(service, "exit");
    service.kill("SIGTERM");
    expect(await exited).toEqual([0, null]);
    await eventually("STOPPING=1", async () => told.includes("STOPPING=1"));
  } finally {
    service.kill("SIGKILL");
    manager.kill();
  }
  const lines = readFileSync(journalFile, "utf8");
  expect(lines).toContain("\n<4>store-1 exited (signal SIGKILL) and is being restarted\n");
  expect(lines).toMatch(/\nready after [\d.]+ s, 1 processes\n/);
  expect(lines).not.toContain("\u001b");
  expect(processesOf(join(dataDir, "store"))).toEqual([]);
  rmSync(dataDir, { recursive: true, force: true });
});
