// The dashboard of a local cluster. The supervisor holds its port and runs `keelson dashboard` only while a browser is
// connected, so that an idle cluster pays nothing for it.
import { type ChildProcess, spawn } from "node:child_process";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { closeSync, existsSync, openSync, readFileSync, writeFileSync } from "node:fs";
import { connect, createServer, type Socket } from "node:net";
import { join } from "node:path";
import { messageOf } from "@keelson/base";
import { compileCache, type Layout, ownerVariable, ownModulesFlag, sourceEnding } from "@keelson/supervisor";

export type OfferedDashboard = { readonly url: string; readonly close: () => void };

type Running = { readonly child: ChildProcess; readonly port: Promise<number> };

/** The process ends after this long without a connection. */
const idleMs = 120_000;

/** A cluster runs without its dashboard if the port is taken. */
export async function offerDashboard(
  layout: Layout,
  port: number,
  warn: (warning: string) => void,
): Promise<OfferedDashboard | undefined> {
  const keyFile = join(layout.dataDir, "dashboard-key");
  const readKey = (): string => (existsSync(keyFile) ? readFileSync(keyFile, "utf8").trim() : "");
  if (readKey() === "") writeFileSync(keyFile, randomBytes(24).toString("base64url"), { mode: 0o600 });
  const clients = new Set<Socket>();
  let running: Running | undefined;
  let idle: NodeJS.Timeout | undefined;
  const stop = (): void => {
    running?.child.kill();
    running = undefined;
  };
  const server = createServer({ noDelay: true }, (client) => {
    clearTimeout(idle);
    clients.add(client);
    client.on("error", () => client.destroy());
    client.on("close", () => {
      clients.delete(client);
      if (clients.size === 0) idle = setTimeout(stop, idleMs).unref();
    });
    if (running === undefined || running.child.exitCode !== null || running.child.signalCode !== null)
      running = start(layout, keyFile);
    running.port.then(
      (inner) => relay(client, inner),
      () => client.end(`HTTP/1.1 502 Bad Gateway\r\n\r\nThe dashboard did not start. See ${layout.log("dashboard")}\n`),
    );
  });
  try {
    await once(server.listen(port, "127.0.0.1"), "listening");
  } catch (error) {
    warn(`the dashboard is off (${messageOf(error)}); keelson dashboard serves it on another port`);
    return undefined;
  }
  return {
    url: `http://127.0.0.1:${port}/#key=${readKey()}`,
    close: () => {
      server.close();
      for (const client of clients) client.destroy();
      stop();
    },
  };
}

function start(layout: Layout, keyFile: string): Running {
  const main = join(import.meta.dirname, "../../../../services/cli/src", `main${sourceEnding}`);
  const log = openSync(layout.log("dashboard"), "w", 0o600);
  const words = ["dashboard", `--data-dir=${layout.dataDir}`, `--key-file=${keyFile}`, "--json"];
  const child = spawn(process.execPath, [ownModulesFlag, main, ...words], {
    env: { NODE_COMPILE_CACHE: compileCache, ...process.env, [ownerVariable]: layout.dataDir },
    // The command ends when the channel closes, and so never outlives the supervisor.
    stdio: ["ignore", "ignore", log, "ipc"],
  });
  closeSync(log);
  const port = new Promise<number>((resolve, reject) => {
    child
      .once("message", (url: string) => resolve(Number(new URL(url).port)))
      .once("exit", reject)
      .on("error", reject);
  });
  return { child, port };
}

function relay(client: Socket, port: number): void {
  if (client.destroyed) return;
  const upstream = connect({ host: "127.0.0.1", port, noDelay: true });
  upstream.on("error", () => client.destroy());
  client.on("close", () => upstream.destroy());
  client.pipe(upstream).pipe(client);
}
