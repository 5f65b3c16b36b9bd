// Proves that agnhost's commands print and answer what pods written for the Kubernetes project's image expect.
import { execFile, spawn, type ChildProcess } from "node:child_process";
import { X509Certificate } from "node:crypto";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { connect as connectHttp2, type IncomingHttpHeaders } from "node:http2";
import { hostname, tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { afterAll, expect, test } from "vitest";
import { freePorts } from "../../harness/free-ports.ts";
import { fileMode, parseDuration } from "./go-text.ts";
import { get } from "./http-routes.ts";
import { selfSigned } from "./self-signed.ts";

const folder = mkdtempSync(join(tmpdir(), "keelson-agnhost-"));
const running: ChildProcess[] = [];
afterAll(() => {
  for (const child of running) child.kill();
  rmSync(folder, { recursive: true, force: true });
});

test("mounttest writes a file, then says its mode, owner and content", async () => {
  const path = join(folder, "new");
  const { stdout, code } = await run(
    "mounttest",
    `--new_file_0660=${path}`,
    `--file_perm=${path}`,
    "--file_owner",
    path,
  );
  expect(stdout).toBe(
    `content of file "${path}": mount-tester new file\n\n` +
      `perms of file "${path}": -rw-rw----\n` +
      `owner UID of "${path}": ${process.getuid?.()}\nowner GID of "${path}": ${process.getgid?.()}\n`,
  );
  expect(code).toBe(0);
});

test("mounttest fails where a file is missing, as a Go program says it, and does the rest", async () => {
  mkdirSync(join(folder, "sticky"), { mode: 0o755 });
  const { stdout, code } = await run("mounttest", "--file_content=/no/file", `--file_mode=${folder}/sticky`);
  expect(stdout).toBe(
    `mode of file "${folder}/sticky": drwxr-xr-x\n` +
      `error reading file content for "/no/file": open /no/file: no such file or directory\n`,
  );
  expect(code).toBe(1);
});

test("mounttest reads a file again until it holds what is expected", async () => {
  const path = join(folder, "later");
  const reader = spawn(process.execPath, [main, "mounttest", `--file_content_in_loop=${path}`, "--retry_time=60"]);
  let output = "";
  for await (const text of reader.stdout.setEncoding("utf8")) {
    if (output === "") writeFileSync(path, "mount-tester new file\n");
    output += text;
  }
  expect(output).toBe(
    `Error reading file ${path}: open ${path}: no such file or directory, retrying\n` +
      `content of file "${path}": mount-tester new file\n\n`,
  );
});

test("flags that are not known, and commands, end it with one line", async () => {
  expect(await run("mounttest", "--fstype=/")).toMatchObject({
    code: 1,
    stderr: expect.stringMatching(/unknown flag: --fstype=\/\n$/),
  });
  expect(await run("constructor")).toMatchObject({
    code: 1,
    stderr: expect.stringMatching(/unknown command "constructor" for "agnhost"\n$/),
  });
});

test("netexec answers over HTTP and UDP, and dials others", async () => {
  const [http, udp] = await freePorts(2);
  const origin = `http://127.0.0.1:${http}`;
  start("netexec", "--http-port", String(http), `--udp-port=${udp}`);
  await until(async () => (await get(`${origin}/readyz`)) === "ok");

  expect(await get(`${origin}/hostname`)).toBe(hostname());
  expect(await get(`${origin}/clientip`)).toMatch(/^127\.0\.0\.1:\d+$/);
  expect(await get(`${origin}/echo?msg=a%20b`)).toBe("a b");
  expect(JSON.parse(await get(`${origin}/shell?cmd=echo+a;echo+b+%3E%262;exit+3`))).toEqual({
    output: "a\nb\n",
    error: "exit status 3",
  });
  const dial = async (query: string): Promise<unknown> =>
    JSON.parse(await get(`${origin}/dial?host=127.0.0.1&${query}`));
  expect(await dial(`port=${http}&request=echo?msg=x&tries=2`)).toEqual({ responses: ["x", "x"] });
  expect(await dial(`port=${udp}&request=hostname&protocol=udp`)).toEqual({ responses: [hostname()] });
  expect(await dial(`port=1&request=hostname`)).toEqual({ errors: [expect.stringContaining("ECONNREFUSED")] });
});

test("grpc-health-checking serves its one service until it is told otherwise", async () => {
  const [grpc, http] = (await freePorts(2)) as [number, number];
  start("grpc-health-checking", `--port=${grpc}`, `--http-port=${http}`, "--service=web");
  await until(async () => (await get(`http://127.0.0.1:${http}/make-serving`)) !== "");
  expect(await checkHealth(grpc, "web")).toEqual({ grpcStatus: "0", serving: 1 });
  expect(await checkHealth(grpc, "")).toEqual({ grpcStatus: "5", serving: undefined });
  await get(`http://127.0.0.1:${http}/make-not-serving`);
  expect(await checkHealth(grpc, "web")).toEqual({ grpcStatus: "0", serving: 2 });
});

test("connect names the reason in one word", async () => {
  expect(await run("connect", "127.0.0.1:1")).toMatchObject({ code: 1, stderr: "REFUSED\n" });
  expect(await run("connect", "127.0.0.1")).toMatchObject({ code: 1, stderr: expect.stringMatching(/^UNKNOWN: /) });
});

test("a certificate of its own holds for its names, and is valid now", () => {
  const { cert, key } = selfSigned(["localhost", "127.0.0.1"]);
  const parsed = new X509Certificate(cert);
  expect(parsed.subjectAltName).toBe("DNS:localhost, IP Address:127.0.0.1");
  expect(parsed.verify(parsed.publicKey)).toBe(true);
  expect(parsed.checkHost("localhost")).toBe("localhost");
  expect(new Date(parsed.validFrom).getTime()).toBeLessThan(Date.now());
  expect(key).toContain("PRIVATE KEY");
});

test("modes and durations as Go has them", () => {
  expect([0o100644, 0o041777, 0o042775, 0o104755].map(fileMode)).toEqual([
    "-rw-r--r--",
    "dtrwxrwxrwx",
    "dgrwxrwxr-x",
    "urwxr-xr-x",
  ]);
  expect(["1m30s", "1.5s", "200ms", "0", "5", ""].map(parseDuration)).toEqual([
    90_000,
    1500,
    200,
    0,
    undefined,
    undefined,
  ]);
});

type Result = { readonly code: number; readonly stdout: string; readonly stderr: string };

const main = join(import.meta.dirname, "main.ts");

function run(...args: readonly string[]): Promise<Result> {
  return new Promise((resolve) =>
    execFile(process.execPath, [main, ...args], (error, stdout, stderr) =>
      resolve({ code: error === null ? 0 : Number(error.code), stdout, stderr }),
    ),
  );
}

function start(...args: readonly string[]): void {
  running.push(spawn(process.execPath, [main, ...args], { stdio: "ignore" }));
}

async function until(holds: () => Promise<boolean>): Promise<void> {
  for (let tries = 0; tries < 200; tries++) {
    if (await holds().catch(() => false)) return;
    await sleep(50);
  }
  throw new Error("what was waited for never came");
}

async function checkHealth(
  port: number,
  service: string,
): Promise<{ grpcStatus: unknown; serving: number | undefined }> {
  const session = connectHttp2(`http://127.0.0.1:${port}`);
  const stream = session.request({ ":method": "POST", ":path": "/grpc.health.v1.Health/Check" });
  let trailers: IncomingHttpHeaders = {};
  stream.on("trailers", (received) => (trailers = received));
  const message = service === "" ? [] : [0x0a, service.length, ...Buffer.from(service)];
  stream.end(Buffer.from([0, 0, 0, 0, message.length, ...message]));
  const chunks: Buffer[] = [];
  for await (const chunk of stream) chunks.push(chunk as Buffer);
  session.close();
  return { grpcStatus: trailers["grpc-status"], serving: Buffer.concat(chunks)[6] };
}
