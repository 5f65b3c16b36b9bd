// Says its host's name over HTTP, or raw over TCP and UDP.
import { createSocket } from "node:dgram";
import { createServer } from "node:net";
import { hostname } from "node:os";
import { parseFlags } from "./flags.ts";
import { fatal, log } from "./go-text.ts";
import { serveHttp } from "./http-routes.ts";

export function run(args: readonly string[]): void {
  const { flags } = parseFlags(args, { tcp: false, udp: false, http: true, close: false, port: 9376 });
  const { port } = flags;
  const name = hostname();
  if (flags.tcp) {
    createServer((socket) => {
      socket.on("error", (error) => log(error.message));
      socket.end(`${name}\n`);
    })
      .on("error", (error) => fatal(error.message))
      .listen(port);
  }
  if (flags.udp) {
    const socket = createSocket("udp6");
    socket.on("error", (error) => fatal(error.message));
    socket.on("message", (_, caller) => socket.send(`${name}\n`, caller.port, caller.address));
    socket.bind(port);
  }
  if (flags.http && !flags.tcp && !flags.udp) {
    serveHttp(port, {
      "/": ({ response }) => {
        if (flags.close) response.setHeader("connection", "close");
        response.end(name);
      },
    });
  }
}
