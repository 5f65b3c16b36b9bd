// Runs Debian's docker-registry, with or without a password, so that a test cluster's pulls never leave the machine.
import { spawn, spawnSync, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { freePorts } from "../harness/free-ports.ts";

export type Registry = {
  /** `http://127.0.0.1:15000`. */
  readonly url: string;
  readonly login: Login | undefined;
  /** Ends the server and removes what was pushed. */
  readonly stop: () => Promise<void>;
};

export type Login = { readonly user: string; readonly password: string };

export type RegistryOptions = {
  /** Whether pulls and pushes need a login. */
  readonly password?: boolean;
  /** Default: loopback. Another address must be one of this machine's own networks. */
  readonly address?: string;
  readonly port?: number;
};

const login: Login = { user: "keelson", password: "keelson-tests" };
/** bcrypt, the only hash that the registry takes. */
const passwordHash = "$2b$05$KeelsonTestsOnlySalt..LEtxQ3Nn8xSZwq1eGLPpFtUXw6PAYNq";

export const hasRegistry = spawnSync("docker-registry", ["--version"]).status === 0;

/** Starts a registry that holds nothing yet; rejects where it does not answer within 10 s. */
export async function startRegistry(options: RegistryOptions = {}): Promise<Registry> {
  const { address = "127.0.0.1", password = false } = options;
  const port = options.port ?? ((await freePorts(1))[0] as number);
  const folder = mkdtempSync(join(tmpdir(), "keelson-registry-"));
  writeFileSync(join(folder, "htpasswd"), `${login.user}:${passwordHash}\n`);
  const config = {
    version: "0.1",
    log: { level: "error", accesslog: { disabled: true } },
    storage: { filesystem: { rootdirectory: join(folder, "data") } },
    http: { addr: `${address}:${port}` },
    ...(password && { auth: { htpasswd: { realm: "tests", path: join(folder, "htpasswd") } } }),
  };
  writeFileSync(join(folder, "config.yml"), JSON.stringify(config)); // JSON is YAML

  // Variables such as REGISTRY_HTTP_ADDR would change the configuration.
  const env = { PATH: process.env["PATH"] };
  const server = spawn("docker-registry", ["serve", join(folder, "config.yml")], { stdio: "ignore", env });
  const stop = async (): Promise<void> => {
    await end(server);
    rmSync(folder, { recursive: true, force: true });
  };
  const url = `http://${address}:${port}`;
  try {
    await answering(url, server);
  } catch (error) {
    await stop();
    throw error;
  }
  return { url, login: password ? login : undefined, stop };
}

async function answering(url: string, server: ChildProcess): Promise<void> {
  for (let tries = 0; tries < 200 && server.exitCode === null; tries++) {
    const answer = await fetch(`${url}/v2/`).catch(() => undefined);
    if (answer !== undefined) return;
    await sleep(50);
  }
  throw new Error(`docker-registry does not answer at ${url}`);
}

async function end(server: ChildProcess): Promise<void> {
  if (server.exitCode !== null || server.signalCode !== null) return;
  const exited = once(server, "exit");
  server.kill();
  await exited;
}
