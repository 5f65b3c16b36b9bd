// The supervisor's control socket: HTTP over a unix socket in the data directory, mode 0700, so that only the
// user who started a cluster can control it. `keelson status`, `stop`, `kill` … are its clients.
import { rmSync } from "node:fs";
import type { Server } from "node:http";
import { createServer, request } from "@keelson/adapters/node-http";
import { AppError, messageOf } from "@keelson/base";
import { Deadline, whenPassed } from "./deadline.ts";
import type { NodeReport } from "./report.ts";
import { type ProcessAction, processActions, type Supervisor } from "./supervisor.ts";

export type NodeControl = {
  readonly list: () => readonly NodeReport[];
  /** Rejects with AppError `local.unknown-node`. */
  readonly act: (action: NodeAction, name: string) => Promise<void>;
};

const nodeActions = ["start", "stop", "kill", "destroy"] as const;
export type NodeAction = (typeof nodeActions)[number];

export type ControlHandlers = {
  readonly supervisor: Supervisor;
  readonly nodes: NodeControl;
  /** What `GET /cluster` answers. */
  readonly describe: () => Promise<unknown>;
  /** Further requests, by method and path, such as `GET /problems`. One that gives undefined is refused. */
  readonly routes?: Readonly<Record<string, () => unknown>>;
  /** Called by `POST /down` and `/down?force`; the answer is sent when it resolves. */
  readonly down: (isForced: boolean) => Promise<void>;
  /** Called after the answer to `POST /down` has been sent. */
  readonly exit: () => void;
};

const downUrls = ["/down", "/down?force"];

export async function serveControl(socketPath: string, handlers: ControlHandlers): Promise<Server> {
  rmSync(socketPath, { force: true });
  const server = createServer((incoming, outgoing) => {
    const reply = (status: number, body: unknown): void => {
      outgoing.writeHead(status, { "content-type": "application/json" }).end(JSON.stringify(body));
    };
    route(incoming.method ?? "", incoming.url ?? "", handlers)
      .then((body) => reply(200, body))
      .catch((error: unknown) => reply(error instanceof AppError ? 404 : 500, { error: messageOf(error) }))
      .finally(() => {
        if (incoming.method !== "POST" || !downUrls.includes(incoming.url ?? "")) return;
        // The client may have disconnected, after Ctrl-C: then the response never closes.
        if (outgoing.destroyed) handlers.exit();
        else outgoing.once("close", handlers.exit);
      });
  });
  await new Promise<void>((resolve, reject) => {
    server.once("error", reject);
    server.listen(socketPath, resolve);
  });
  return server;
}

async function route(method: string, url: string, handlers: ControlHandlers): Promise<unknown> {
  if (method === "GET" && url === "/cluster") return handlers.describe();
  if (method === "GET" && url === "/processes") return handlers.supervisor.states();
  if (method === "POST" && downUrls.includes(url)) {
    await handlers.down(url !== "/down");
    return {};
  }
  const answer = await handlers.routes?.[`${method} ${url}`]?.();
  if (answer !== undefined) return answer;
  const [, action, name] = /^\/([a-z]+)\/([a-z0-9-]+)$/.exec(url) ?? [];
  const wholeNode = /^\/(node-[a-z]+)\/([a-z0-9-]+)$/.exec(url);
  if (method === "POST" && name !== undefined && isAction(action)) {
    await handlers.supervisor.act(action, name);
    return {};
  }
  if (method === "POST" && name !== undefined && action === "restart") {
    await handlers.supervisor.restart(name);
    return {};
  }
  const nodeAction = nodeActions.find((known) => `node-${known}` === wholeNode?.[1]);
  if (method === "POST" && nodeAction !== undefined) {
    await handlers.nodes.act(nodeAction, wholeNode?.[2] ?? "");
    return {};
  }
  throw new AppError("control.unknown", `no such control request: ${method} ${url}`);
}

function isAction(text: string | undefined): text is ProcessAction {
  return processActions.some((action) => action === text);
}

/** A report is quick; a stop takes as long as the slowest process. Both last longer on a busy machine. */
const answerLimitMs = { GET: 20_000, POST: 120_000 } as const;
/** A shutdown also waits for the pods' grace periods. */
const shutdownLimitMs = 20 * 60_000;

/** The socket is missing, or nothing listens on it. */
const notListening: ReadonlySet<string | undefined> = new Set([
  "ENOENT",
  "ECONNREFUSED",
  "ECONNRESET",
  "ENOTSOCK",
  "EPIPE",
]);

/**
 * Asks a running supervisor; rejects with AppError `control.not-running` when there is none, `control.silent` when it
 * does not answer, `control.unreachable` when it is another user's.
 */
export function askControl(socketPath: string, method: "GET" | "POST", url: string): Promise<unknown> {
  return new Promise((resolve, reject) => {
    // A stalled supervisor closes an idle connection although a request waits on it, and that reset would look like its exit.
    const call = request({ socketPath, method, path: url, agent: false }, (response) => {
      let text = "";
      response.setEncoding("utf8");
      response.on("data", (chunk: string) => (text += chunk));
      response.on("error", (error) => call.emit("error", error));
      response.on("end", () => {
        const body = JSON.parse(text === "" ? "{}" : text) as { error?: string };
        if (response.statusCode === 200) resolve(body);
        else reject(new AppError("control.refused", body.error ?? `status ${response.statusCode}`));
      });
    });
    const isShutdown = url === "/down" || url.startsWith("/node-stop/");
    const cancel = whenPassed(new Deadline(isShutdown ? shutdownLimitMs : answerLimitMs[method]), () => {
      const hint = "stopped with Ctrl-Z? continue it with: fg";
      call.destroy(new AppError("control.silent", `the cluster's supervisor does not answer; ${hint}`));
    });
    call.on("close", cancel);
    call.on("error", (error: NodeJS.ErrnoException) => {
      if (error instanceof AppError) reject(error);
      else if (notListening.has(error.code))
        reject(new AppError("control.not-running", "no cluster is running on this data directory", { cause: error }));
      else
        reject(
          new AppError("control.unreachable", `cannot connect to the cluster's supervisor: ${messageOf(error)}`, {
            cause: error,
          }),
        );
    });
    call.end();
  });
}
