// One question to an API server: is somebody there who can answer?
import { request } from "node:https";

const answerMs = 1_000;
/** The other machine's kernel takes connections, however busy it is. The first packet may have been lost: it is tried twice. */
const connectMs = [100, 200] as const;

/** `ready`; `unwell`: it takes connections, and does not answer in time or says that it is not ready; `gone`: nobody is there. */
export type Health = "gone" | "ready" | "unwell";

type Server = { readonly host: string; readonly port: number };

export type AskHealth = (server: Server) => Promise<Health>;

/** `ca`: authority of their certificates (PEM), read for each question. */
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
    let late = setTimeout(giveUp, limitMs, "silent");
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
