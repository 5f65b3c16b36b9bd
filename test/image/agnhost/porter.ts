// Answers on many ports, each with the value of its variable: SERVE_PORT_80, SERVE_TLS_PORT_443, SERVE_UDP_PORT_53.
import { createSocket } from "node:dgram";
import { readFileSync } from "node:fs";
import type { RequestListener } from "node:http";
import { createServer as createTlsServer } from "node:https";
import { parseFlags } from "./flags.ts";
import { fatal } from "./go-text.ts";
import { listening, serveHttp } from "./http-routes.ts";
import { selfSigned } from "./self-signed.ts";

export function run(args: readonly string[]): void {
  const { flags } = parseFlags(args, { "json-response": false });
  for (const [name, value = ""] of Object.entries(process.env)) {
    const match = /^SERVE_(?:(TCP|TLS|UDP)_)?PORT_(\d+)$/.exec(name);
    if (match === null) continue;
    const port = Number(match[2]);
    const answer: RequestListener = (request, response) => {
      if (!flags["json-response"]) {
        // Go's servers look at what they send; the API server's proxy changes links in pages only.
        response.setHeader("content-type", value.startsWith("<a ") ? "text/html; charset=utf-8" : "text/plain");
        return response.end(value);
      }
      response.setHeader("content-type", "application/json");
      return response.end(JSON.stringify({ Method: request.method, Body: value }));
    };
    if (match[1] === "UDP") serveUdp(port, value);
    else if (match[1] === "TLS") listening(createTlsServer(keyAndCertificate(), answer), port);
    else serveHttp(port, { "/": ({ request, response }) => answer(request, response) });
  }
}

function keyAndCertificate(): { readonly key: string | Buffer; readonly cert: string | Buffer } {
  const { CERT_FILE: cert, KEY_FILE: key } = process.env;
  return cert && key ? { cert: readFileSync(cert), key: readFileSync(key) } : selfSigned(["localhost", "127.0.0.1"]);
}

function serveUdp(port: number, value: string): void {
  const socket = createSocket("udp4");
  socket.on("error", (error) => fatal(`UDP: failed to listen on port ${port}: ${error.message}`));
  socket.on("message", (_, caller) => socket.send(value, caller.port, caller.address));
  socket.bind(port);
}
