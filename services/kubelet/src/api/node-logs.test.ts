// Tests `/logs/`: files, listings and queries, and that nothing outside /var/log is served.
import { AppError, utf8 } from "@keelson/base";
import type { HostProcess } from "@keelson/pods";
import type { DiskFile } from "@keelson/ports";
import { parseQuery } from "@keelson/rest";
import { createMemoryMachine } from "@keelson/sim";
import { expect, test } from "vitest";
import { responseOf } from "../../test/recorded-response.ts";
import { makeDirectories } from "../volumes/directories.ts";
import type { SystemLogs } from "./flags.ts";
import { serveNodeLogs } from "./node-logs.ts";

/** The journal of this host has one unit, and prints its arguments. No file opens for writing, and no empty one at all. */
async function get(url: string, systemLogs: SystemLogs = "queries") {
  const { files } = createMemoryMachine();
  await makeDirectories(files, "/var/log/app");
  await files.write("/var/log/app/app.log", utf8("of app\n"), 0o600);
  await files.write("/var/log/<b>", utf8(""), 0o600);
  await files.write("/var/log/locked", utf8(""), 0o600);
  await files.write("/var/private", utf8("private"), 0o600);
  await files.link("/var/log/app/out", "/var/private");
  const open = async (path: string, options?: { readonly readOnly?: boolean }) => {
    const bytes = await files.read(path);
    if (options?.readOnly !== true || bytes.length === 0) throw new AppError("disk.open", "permission denied");
    return {
      size: async () => bytes.length,
      read: async () => bytes,
      close: async () => undefined,
    } as unknown as DiskFile;
  };
  const run = async (_program: string, args: readonly string[]) => ({
    code: 0,
    stderr: "",
    stdout: args.includes("--field=_SYSTEMD_UNIT") ? "containerd.service\n" : args.slice(5).join(" "),
  });
  const hostProcess = (name: string) =>
    name === "kubelet" ? ({ journalTag: "keelson-node" } as HostProcess) : undefined;
  const [path = "", query = ""] = url.split("?");
  const world = { files, disk: { open }, programs: { run }, systemLogs, hostProcess };
  return await responseOf((response) => serveNodeLogs(world, { path, query: parseQuery(query), response }));
}

test.each([
  ["app/app.log", "of app\n"],
  ["?query=/app/app.log", "of app\n"],
  ["?query=locked&query=app", "\nerror reading the log of locked\nof app\n"],
  ["?query=app&query=none", "of app\n\nlog not found for none\n"],
  ["?query=containerd&query=kubelet", "_SYSTEMD_UNIT=containerd.service + SYSLOG_IDENTIFIER=keelson-node _UID=0"],
  [
    "?query=containerd&sinceTime=1970-01-01T01:01:00%2B01:00&tailLines=5&boot=-1&pattern=--all",
    "--since=@60 --lines=5 --boot=-1 --grep=--all _SYSTEMD_UNIT=containerd.service",
  ],
])("a query reads a file or the journal: %s", async (url, body) => {
  expect(await get(url)).toEqual({ status: 200, body });
});

test("a directory is listed", async () => {
  expect((await get("", "files")).body).toContain('<a href="%3Cb%3E">&#60;b&#62;</a>\n<a href="app/">app/</a>');
});

test.each([
  ["locked", 500],
  ["app/out", 404],
  ["../private", 404],
  ["?query=app/../../private", 404],
  ["app?query=app", 406],
  ["?query=%20", 400],
  ["?tailLines=1", 400],
  ["?query=a*", 400],
  ["?query=a&query=/b", 400],
  ["?query=/app/app.log&tailLines=1", 400],
  ["?query=a&tailLines=100001", 400],
  ["?query=a&boot=1", 400],
  ["?query=a&sinceTime=yesterday", 400],
])("%s gets %i", async (url, status) => {
  expect((await get(url)).status).toBe(status);
});

test("queries and files can be turned off", async () => {
  expect([(await get("?query=app", "files")).status, (await get("app/app.log", "nothing")).status]).toEqual([400, 405]);
});
