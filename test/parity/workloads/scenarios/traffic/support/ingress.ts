// Ingresses, and clients of the ingress controller. Every scenario has its own hosts, under NAMESPACE.test.
import { once } from "node:events";
import { type IncomingHttpHeaders, type OutgoingHttpHeaders, request } from "node:http";
import { type ClientHttp2Session, connect as connectHttp2 } from "node:http2";
import { connect, type Socket } from "node:net";
import { connect as connectTls } from "node:tls";
import type { Ingress, IngressBackend, IngressSpec } from "@keelson/api";
import { createCa, issueCertificate, type KeyPair } from "@keelson/pki";
import type { Context } from "../../../scenario.ts";
import { addOnAddress, type Address, bodyOf, expose, serveName } from "./servers.ts";
import { sentinelName } from "./settle.ts";

type Rule = NonNullable<IngressSpec["rules"]>[number];
export type Path = readonly [path: string, service: string, pathType?: string];
export type Response = { readonly status: number; readonly headers: IncomingHttpHeaders; readonly body: string };
export type Request = {
  readonly host?: string;
  readonly method?: string;
  readonly headers?: OutgoingHttpHeaders;
  readonly body?: string | Buffer;
};

export function hostOf(t: Context, label = "web"): string {
  return `${label}.${t.namespace}.test`;
}

export function backend(name: string): IngressBackend {
  return { service: { name, port: { number: 80 } } };
}

export function rule(host: string | undefined, ...paths: readonly Path[]): Rule {
  const listed = paths.map(([path, service, pathType = "Prefix"]) => ({ path, pathType, backend: backend(service) }));
  return { host, http: { paths: listed } };
}

/** `annotations` are named without ingress-nginx's prefix. */
export function createIngress(
  t: Context,
  name: string,
  spec: IngressSpec,
  annotations: Readonly<Record<string, string>> = {},
): Promise<Ingress> {
  return t.create({ kind: "Ingress", metadata: { name, annotations: nginx(annotations) }, spec });
}

export function nginx(annotations: Readonly<Record<string, string | null>>): object {
  return Object.fromEntries(
    Object.entries(annotations).map(([key, value]) => [`nginx.ingress.kubernetes.io/${key}`, value]),
  );
}

/** One Service for each name, whose server responds with that name and the request target. */
export async function namedServices(t: Context, ...names: readonly string[]): Promise<void> {
  for (const name of names) await expose(t, name, await serveName(t, name));
}

/** Routes the scenario's host to these servers. */
export async function routeTo(
  t: Context,
  ports: readonly number[],
  annotations: Readonly<Record<string, string>> = {},
): Promise<IngressClient> {
  await expose(t, "web", ...ports);
  await createIngress(t, "web", { rules: [rule(hostOf(t), ["/", "web"])] }, annotations);
  return synced(t);
}

let authority: Promise<KeyPair> | undefined;

export async function certificateFor(commonName: string, ...dnsNames: readonly string[]): Promise<KeyPair> {
  return issueCertificate(await (authority ??= createCa("parity")), { commonName, dnsNames, usage: ["server"] });
}

export function secretData({ certificate, key }: KeyPair): object {
  return { stringData: { "tls.crt": certificate, "tls.key": key } };
}

/** A TLS Secret whose certificate has the Secret's name as its common name. */
export async function createTlsSecret(
  t: Context,
  name: string,
  hosts: readonly string[],
  type = "kubernetes.io/tls",
): Promise<void> {
  await t.create({ kind: "Secret", metadata: { name }, type, ...secretData(await certificateFor(name, ...hosts)) });
}

/** A client of one instance of the controller, once that instance has seen every earlier change. */
export async function synced(t: Context): Promise<IngressClient> {
  const [http, https] = [await addOnAddress(t, "ingress", "http"), await addOnAddress(t, "ingress", "https")];
  const client = new IngressClient(t, http, https);
  const name = sentinelName();
  const host = hostOf(t, name);
  await namedServices(t, name);
  await createTlsSecret(t, name, [host]);
  const spec = { rules: [rule(host, ["/", name])], tls: [{ hosts: [host], secretName: name }] };
  await createIngress(t, name, spec, { "ssl-redirect": "false" });
  await t.until("Ingress", name, ({ status }) => status?.loadBalancer?.ingress?.length);
  await t.eventually("the route", async () => (await client.brief("/", { host })) === `${name} /`);
  await t.eventually("the certificate", async () => (await client.certificate(host)) === name);
  return client;
}

export class IngressClient {
  readonly #t: Context;
  readonly http: Address;
  readonly https: Address;

  constructor(t: Context, http: Address, https: Address) {
    this.#t = t;
    this.http = http;
    this.https = https;
  }

  /** One request on a new HTTP/1.1 connection. */
  send(path: string, { host = hostOf(this.#t), method, headers, body }: Request = {}): Promise<Response> {
    return new Promise((resolve, reject) => {
      const options = {
        ...this.http,
        path,
        method,
        headers: { host, ...headers },
        agent: false,
        signal: this.#t.signal,
      };
      const sent = request({ ...options, maxHeaderSize: 128 * 1024 }, (response) => {
        const { statusCode: status = 0, headers: received } = response;
        bodyOf(response).then((bytes) => resolve({ status, headers: received, body: bytes.toString() }), reject);
      });
      sent.on("error", reject).end(body);
    });
  }

  async brief(path: string, options?: Request): Promise<string> {
    return briefOf(this.send(path, options));
  }

  /** Sends bytes, with HOST replaced, and returns all that arrives until the connection closes. */
  async raw(text: string): Promise<string> {
    const socket = this.socket();
    let received = "";
    socket.on("data", (chunk) => (received += chunk.toString("latin1")));
    socket.write(text.replaceAll("HOST", hostOf(this.#t)), "latin1");
    await new Promise((resolve) => socket.once("close", resolve));
    return received;
  }

  socket(): Socket {
    const socket = connect(this.http).on("error", () => undefined);
    this.#t.atEnd(() => socket.destroy());
    return socket;
  }

  /** One request on a new HTTP/2 connection with TLS. It is repeated if nginx, which reloads often, has turned it away. */
  async sendHttp2(path: string, options: Request = {}): Promise<Response> {
    const { host = hostOf(this.#t), method = "GET", headers, body } = options;
    const session = this.#session(host);
    let isTurnedAway = false;
    session.once("goaway", (code: number, lastStream: number) => (isTurnedAway = code === 0 && lastStream === 0));
    try {
      const stream = session.request({ ":path": path, ":method": method, ":authority": host, ...headers });
      if (body !== undefined) stream.end(body);
      const closed = once(stream, "close").then(() => Promise.reject(new Error("the stream was reset")));
      closed.catch(() => undefined);
      const [received] = (await Promise.race([once(stream, "response"), closed])) as [IncomingHttpHeaders];
      const text = (await bodyOf(stream)).toString();
      if ((stream.rstCode ?? 0) !== 0) throw new Error("the stream was reset");
      return { status: Number(received[":status"]), headers: received, body: text };
    } catch (error) {
      if (!isTurnedAway) throw error;
      return await this.sendHttp2(path, options);
    } finally {
      session.destroy();
    }
  }

  /** The common name of the certificate for a server name; `default` for one that no scenario made. */
  certificate(servername: string): Promise<string> {
    return new Promise((resolve) => {
      const socket = connectTls({ ...this.https, servername, rejectUnauthorized: false }, () => {
        const { subject, issuer } = socket.getPeerCertificate();
        resolve(issuer.CN === "parity" ? String(subject.CN) : "default");
        socket.destroy();
      });
      socket.on("error", () => resolve("handshake failed"));
    });
  }

  #session(servername: string): ClientHttp2Session {
    const { host, port } = this.https;
    return connectHttp2(`https://${host}:${port}`, { servername, rejectUnauthorized: false }).on(
      "error",
      () => undefined,
    );
  }
}

/** The body of a 200, the location of a redirect, or else the status. */
export async function briefOf(response: Promise<Response>): Promise<string> {
  try {
    const { status, headers, body } = await response;
    return status === 200 ? body : [status, ...(headers.location === undefined ? [] : [headers.location])].join(" ");
  } catch {
    return "connection broken";
  }
}

/** The status codes in the bytes that `raw` returned. */
export function statusesOf(received: string): string {
  return [...received.matchAll(/HTTP\/1\.[01] (\d{3})/g)].map(([, status]) => status).join(" ") || "no response";
}
