// A single health check of an API server.
import { request } from "node:https";

const answerMs = 1_000;
/** How much longer a check stays open for a caller that wants to hear of a late response. */
const lateAnswerMs = 4_000;
/**
 * The remote kernel accepts connections however busy the machine is. The SYN may be lost, so there are two attempts.
 */
const connectMs = [100, 200] as const;

/** `unwell`: it accepts connections, but times out or reports that it is not ready. `gone`: it is unreachable. */
export type Health = "gone" | "ready" | "unwell";

type Server = { readonly host: string; readonly port: number };

/** `onLateReady` is called if the server reports that it is ready after the check has timed out as `unwell`. */
export type AskHealth = (server: Server, onLateReady?: () => void) => Promise<Health>;

type Attempt = { readonly ca: string; readonly limitMs: number; readonly onLateReady: (() => void) | undefined };

/** `ca`: the CA of the serving certificates (PEM), read for each check. */
export function askApiServers(ca: () => string): AskHealth {
  return async (server, onLateReady) => {
    const attempt = (limitMs: number): Promise<Health | "silent"> => ask(server, { ca: ca(), limitMs, onLateReady });
    const health = await attempt(connectMs[0]);
    const again = health === "silent" ? await attempt(connectMs[1]) : health;
    return again === "silent" ? "gone" : again;
  };
}

function ask({ host, port }: Server, { ca, limitMs, onLateReady }: Attempt): Promise<Health | "silent"> {
  return new Promise((resolve) => {
    let otherwise: Health | "silent" = "gone";
    let isLate = false;
    const call = request({ host, port, path: "/readyz", ca, agent: false }, (response) => {
      response.resume();
      const isReady = response.statusCode === 200;
      if (isReady && isLate) onLateReady?.();
      resolve(isReady ? "ready" : "unwell");
    });
    const giveUp = (as: Health | "silent"): void => {
      otherwise = as;
      call.destroy();
    };
    const timeOut = (): void => {
      isLate = true;
      resolve("unwell");
      late = setTimeout(giveUp, onLateReady === undefined ? 0 : lateAnswerMs, "unwell");
    };
    // If this process was not scheduled meanwhile, the connection is there already, and its event comes first.
    let late = setTimeout(() => setImmediate(() => otherwise === "gone" && giveUp("silent")), limitMs);
    call.once("socket", (socket) =>
      socket.once("connect", () => {
        clearTimeout(late);
        otherwise = "unwell";
        late = setTimeout(timeOut, answerMs);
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
