// A guestbook of three tiers: a front end, a primary that takes entries, and replicas that it passes them on to.
import { setTimeout as sleep } from "node:timers/promises";
import { createSocket } from "node:dgram";
import { parseFlags } from "./flags.ts";
import { errorText, fatal, log } from "./go-text.ts";
import { get, serveHttp, type Exchange, type Routes } from "./http-routes.ts";

const REGISTER_SECONDS = 15;

export async function run(args: readonly string[]): Promise<void> {
  const { flags } = parseFlags(args, { "http-port": 80, "backend-port": 6379, replicaof: "" });
  const entries = new Map<string, string>();
  serveHttp(flags["http-port"], routesOf(entries, flags["backend-port"]));
  if (flags.replicaof === "") return;
  for (const [key, value] of await register(flags.replicaof, flags["backend-port"])) entries.set(key, value);
}

function routesOf(entries: Map<string, string>, backendPort: number): Routes {
  const replicas: string[] = [];
  return {
    "/register": ({ response, query }) => {
      replicas.push(query.get("host") ?? "");
      response.end(JSON.stringify({ data: Object.fromEntries(entries) }));
    },
    "/get": ({ response, query }) => {
      const key = query.get("key") ?? "";
      response.end(JSON.stringify({ data: key === "" ? Object.fromEntries(entries) : (entries.get(key) ?? "") }));
    },
    "/set": async ({ response, query }) => {
      const key = query.get("key") ?? "";
      if (key === "") return refuse(response, 400, "cannot set with empty key.");
      entries.set(key, query.get("value") ?? "");
      try {
        for (const replica of replicas) await get(`http://${replica}:${backendPort}/set?${query.toString()}`);
      } catch (error) {
        return refuse(response, 417, `encountered error while propagating to a replica: ${errorText(error)}`);
      }
      return response.end(JSON.stringify({ message: "Updated" }));
    },
    "/guestbook": async ({ response, query }) => {
      const command = (query.get("cmd") ?? "").toLowerCase();
      if (command !== "get" && command !== "set") return refuse(response, 400, `unsupported cmd: '${command}'`);
      const tier = command === "get" ? "agnhost-replica" : "agnhost-primary";
      return get(`http://${tier}:${backendPort}/${command}?${query.toString()}`).then(
        (answer) => response.end(answer),
        (error) => refuse(response, 417, `encountered error: ${errorText(error)}`),
      );
    },
  };
}

function refuse(response: Exchange["response"], code: number, reason: string): void {
  response.writeHead(code).end(`${reason}\n`);
}

/** Tells the primary this replica's address; what the primary holds so far comes back. */
async function register(primary: string, port: number): Promise<[string, string][]> {
  for (let second = 0; second < REGISTER_SECONDS; second++) {
    try {
      const answer = await get(`http://${primary}:${port}/register?host=${await addressTowards(primary, port)}`);
      log(`Registered to node: ${primary}`);
      return Object.entries((JSON.parse(answer) as { data: Record<string, string> }).data);
    } catch (error) {
      log(`encountered error while registering to primary: ${errorText(error)}. Retrying in 1s.`);
      await sleep(1000);
    }
  }
  return fatal("Timed out while registering to primary.");
}

/** This machine's address as seen from there: that of a connected UDP socket, which sends nothing. */
async function addressTowards(host: string, port: number): Promise<string> {
  const socket = createSocket("udp4");
  try {
    await new Promise<void>((resolve, reject) => {
      socket.on("error", reject);
      socket.connect(port, host, () => resolve());
    });
    return socket.address().address;
  } finally {
    socket.close();
  }
}
