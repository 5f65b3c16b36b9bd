// A single health check of an API server.
import { request } from "node:https";

const answerMs = 1_000;
/**
 * The remote kernel accepts connections however busy the machine is. The SYN may be lost, so there are two attempts.
 */
const connectMs = [100, 200] as const;

/** `unwell`: it accepts connections, but times out or reports that it is not ready. `gone`: it is unreachable. */
export type Health = "gone" | "ready" | "unwell";

type Server = { readonly host: string; readonly port: number };

export type AskHealth = (server: Server) => Promise<Health>;

/** `ca`: the CA of the serving certificates (PEM), read for each check. */
export function askApiServers(ca: () => string): AskHealth {
  return async (server) => {
    const health = await ask(server, ca(), connectMs[0]);
    const again = health === "silent" ? await ask(server, ca(), connectMs[1]) : health;
    return again === "silent" ? "gone" : again;
  };
}

function ask({ host, port }: Server, ca: string, limitMs: number): Promise<Health | "silent"> {
  return new Promise((resolve) => {
    let otherwise: Health | "silent" = "gone";
    const call = request({ host, port, path: "/readyz", ca, agent: false }, (response) => {
      response.resume();
      resolve(response.statusCode === 200 ? "ready" : "unwell");
    });
    const giveUp = (as: Health | "silent"): void => {
      otherwise = as;
      call.destroy();
    };
    // If this process was not scheduled meanwhile, the connection is there already, and its event comes first.
    let late = setTimeout(() => setImmediate(() => otherwise === "gone" && giveUp("silent")), limitMs);
    call.once("socket", (socket) =>
      socket.once("connect", () => {
        clearTimeout(late);
        otherwise = "unwell";
        late = setTimeout(giveUp, answerMs, "unwell");
      }),
    );
    call.on("close", () => {
      clearTimeout(late);
      resolve(otherwise);
    });
    call.on("error", () => resolve(otherwise));
    call.end();
  });
}
