// HTTPS servers inside the test process, for webhooks and extension API servers. Each has its own CA. The API server
// must run on the same machine to reach them.
import { createServer } from "node:https";
import type { IncomingMessage, ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import type { TLSSocket } from "node:tls";
import type { TestContext } from "./test-context.ts";

export type Asked = {
  readonly method: string;
  readonly path: string;
  /** Undefined where none came. */
  readonly body: unknown;
  readonly headers: IncomingMessage["headers"];
  /** Common name of the client's certificate. */
  readonly client: string | undefined;
};

/** Undefined makes the server hang without responding. */
export type Answer = { readonly status?: number; readonly body: object } | undefined;

export type HttpsServer = {
  readonly url: string;
  readonly port: number;
  /** As `clientConfig` and APIServices take it. */
  readonly caBundle: string;
};

/** Serves until the test ends. `clients` is the PEM CA of required client certificates; by default none is required. */
export async function serveHttps(
  context: TestContext,
  answer: (asked: Asked) => Answer | Promise<Answer>,
  { name = "localhost", clients }: { readonly name?: string; readonly clients?: string } = {},
): Promise<HttpsServer> {
  // Loaded here, because most runs need no certificate.
  const { createCa, issueCertificate } = await import("@keelson/pki");
  const ca = await createCa("conformance");
  const leaf = { commonName: name, addresses: ["127.0.0.1"], dnsNames: [name], usage: ["server" as const] };
  const { certificate: cert, key } = await issueCertificate(ca, leaf);
  const tls = { cert, key, ...(clients !== undefined && { ca: clients, requestCert: true }) };

  const respond = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    const { method = "", url = "", headers } = request;
    const [path = ""] = url.split("?");
    const said = await answer({ method, path, body: await readJson(request), headers, client: clientOf(request) });
    if (said === undefined) return;
    response.writeHead(said.status ?? 200, { "content-type": "application/json" });
    response.end(JSON.stringify(said.body));
  };
  const server = createServer(tls, (request, response) => {
    respond(request, response).catch((error: unknown) => response.writeHead(500).end(String(error)));
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  context.atEnd(async () => {
    server.closeAllConnections();
    await new Promise((resolve) => server.close(resolve));
  });
  const { port } = server.address() as AddressInfo;
  return { url: `https://127.0.0.1:${port}`, port, caBundle: Buffer.from(ca.certificate).toString("base64") };
}

async function readJson(request: IncomingMessage): Promise<unknown> {
  const text = Buffer.concat((await request.toArray()) as Buffer[]).toString();
  return text === "" ? undefined : JSON.parse(text);
}

function clientOf({ socket }: IncomingMessage): string | undefined {
  const { subject } = (socket as TLSSocket).getPeerCertificate();
  return subject === undefined ? undefined : String(subject.CN);
}
