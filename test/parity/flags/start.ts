// Starts etcd or the store once, as a single member in an empty directory, and reports whether it became ready.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { Setting } from "./settings.ts";

export type Start = { readonly isReady: boolean; readonly log: string };
export type StartOptions = {
  readonly command: readonly string[];
  /** The paths that replace `@NAME` in a setting. */
  readonly files: Readonly<Record<string, string>>;
  readonly limitMs: number;
};

const metricsUrl = "http://127.0.0.1:2381";

export async function startWith(
  settings: readonly Setting[],
  { command, files, limitMs }: StartOptions,
): Promise<Start> {
  const directory = mkdtempSync(join(tmpdir(), "keelson-parity-flags-"));
  const paths: Record<string, string> = { ...files, config: join(directory, "config.yaml") };
  const withPaths = (text: string): string => text.replaceAll(/@(\w+)/g, (_, name: string) => paths[name] ?? name);
  const fileText = settings.map(({ file }) => file ?? "").join("\n");
  writeFileSync(join(directory, "config.yaml"), `listen-metrics-urls: ${metricsUrl}\n${withPaths(fileText)}\n`);
  const given = settings.flatMap(({ args }) => args.map(withPaths));
  // etcd needs this flag as soon as the client URLs are set.
  const advertised = given.some((argument) => argument.startsWith("--advertise-client-urls"))
    ? []
    : ["--advertise-client-urls=http://localhost:2379"];
  const [program = "", ...first] = command;
  const args = [...first, ...advertised, ...given, `--listen-metrics-urls=${metricsUrl}`];
  const child = spawn(program, args, { cwd: directory, env: {}, stdio: ["ignore", "pipe", "pipe"] });
  const closed = once(child, "close");
  let log = "";
  for (const stream of [child.stdout, child.stderr])
    stream.setEncoding("utf8").on("data", (text: string) => (log += log.length < 1 << 20 ? text : ""));
  const deadline = Date.now() + limitMs;
  let isReady = false;
  while (!isReady && child.exitCode === null && child.signalCode === null && Date.now() < deadline) {
    await sleep(50);
    isReady = await responds("/readyz");
  }
  child.kill("SIGKILL");
  await closed;
  rmSync(directory, { recursive: true, force: true });
  return { isReady, log };
}

function responds(path: string): Promise<boolean> {
  return fetch(metricsUrl + path, { signal: AbortSignal.timeout(2_000) }).then(
    ({ ok }) => ok,
    () => false,
  );
}
