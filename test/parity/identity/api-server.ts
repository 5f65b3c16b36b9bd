// Asks an API server, ours or upstream's, whom it takes a client for.
import { once } from "node:events";
import { readFileSync } from "node:fs";
import type { IncomingMessage } from "node:http";
import { connect } from "node:http2";
import { request } from "node:https";
import { join } from "node:path";
import { json } from "node:stream/consumers";
import type { KeyPair } from "@keelson/pki";
import { type ServerKind, startServer } from "../../bench/apiserver/servers.ts";
import { certificateFor, type RawSubject, requestFor, subjectOf } from "./subjects.ts";

export type Protocol = "HTTP/1.1" | "HTTP/2";

/** Text, which is sent as UTF-8, one header for each value. */
export type Headers = Readonly<Record<string, readonly string[]>>;

type Asked = {
  readonly subject: RawSubject;
  readonly path: string;
  readonly body: object;
  readonly headers?: Headers;
  readonly protocol?: Protocol;
};

type Answer = { readonly code: number; readonly body: { status?: { userInfo?: { extra?: Record<string, unknown> } } } };

export const administrator = subjectOf("O=system:masters/CN=admin");

export async function startApiServer(kind: ServerKind, directory: string, portBase: number) {
  const server = await startServer(kind, directory, portBase, {
    "authorization-mode": "Node,RBAC",
    "enable-admission-plugins": "NodeRestriction",
  });
  const read = (name: string): string => readFileSync(join(directory, name), "utf8");
  const ca = { certificate: read("ca.crt"), key: read("ca.key") };
  const send = (asked: Asked): Promise<Answer> => post(`https://127.0.0.1:${portBase + 10}`, ca, asked);
  return {
    stop: server.stop,
    /** The user, or "nobody" if the server rejects the certificate, in its handshake or later. */
    async whoAmI(subject: RawSubject, more: Pick<Asked, "headers" | "protocol"> = {}): Promise<unknown> {
      const body = { apiVersion: "authentication.k8s.io/v1", kind: "SelfSubjectReview" };
      const path = "/apis/authentication.k8s.io/v1/selfsubjectreviews";
      const answer = await send({ subject, path, body, ...more });
      const user = answer.body.status?.userInfo;
      // The certificate's fingerprint.
      delete user?.extra?.["authentication.kubernetes.io/credential-id"];
      if (user !== undefined) return { extra: {}, ...user };
      return [0, 401, 403].includes(answer.code) ? "nobody" : answer.code;
    },
    /** Whether validation and admission let `requester` ask the signer for a certificate with this subject. */
    async admits(requester: RawSubject, signerName: string, subject: RawSubject): Promise<boolean> {
      const body = {
        apiVersion: "certificates.k8s.io/v1",
        kind: "CertificateSigningRequest",
        metadata: { name: "asked" },
        spec: { signerName, request: btoa(requestFor(subject)), usages: ["digital signature", "client auth"] },
      };
      const path = "/apis/certificates.k8s.io/v1/certificatesigningrequests?dryRun=All";
      return (await send({ subject: requester, path, body })).code === 201;
    },
  };
}

/** The code is 0 if the connection ends without a response. */
async function post(origin: string, ca: KeyPair, asked: Asked): Promise<Answer> {
  const { certificate: cert, key } = certificateFor(asked.subject, ca);
  const tls = { ca: ca.certificate, cert, key };
  const lists = Object.entries(asked.headers ?? {}).map(([name, values]) => [
    name,
    values.map((value) => Buffer.from(value).toString("latin1")),
  ]);
  const headers = { ...Object.fromEntries(lists), "content-type": "application/json" };
  const body = Buffer.from(JSON.stringify(asked.body));
  const signal = AbortSignal.timeout(30_000);
  const session = asked.protocol === "HTTP/2" ? connect(origin, tls).on("error", () => undefined) : undefined;
  try {
    if (session === undefined) {
      const sent = request(origin + asked.path, { method: "POST", headers, agent: false, signal, ...tls }).end(body);
      const [response] = (await once(sent, "response")) as [IncomingMessage];
      return { code: response.statusCode ?? 0, body: (await json(response)) as Answer["body"] };
    }
    const stream = session.request({ ":method": "POST", ":path": asked.path, ...headers }, { signal }).end(body);
    const [head] = await Promise.race([once(stream, "response"), once(stream, "close")]);
    return head === undefined ? { code: 0, body: {} } : { code: head[":status"], body: (await json(stream)) as object };
  } catch (error) {
    if (signal.aborted) throw error;
    return { code: 0, body: {} };
  } finally {
    session?.destroy();
  }
}
