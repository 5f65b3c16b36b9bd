// An aggregated API server for tests, modelled on a custom metrics adapter. It serves HTTPS on loopback with its own
// CA, and accepts clients signed by the front proxy CA.
import { createServer } from "node:https";
import type { IncomingMessage } from "node:http";
import type { AddressInfo } from "node:net";
import type { TLSSocket } from "node:tls";
import { encodeBase64, utf8 } from "@keelson/base";
import { createCa, issueCertificate } from "@keelson/pki";

export type Seen = {
  readonly path: string;
  /** Common name of the client's certificate. */
  readonly client: string;
  /** Each header as often as it came. */
  readonly headers: NodeJS.Dict<string[]>;
};

export type AdapterServer = {
  readonly port: number;
  readonly caBundle: string;
  readonly seen: Seen[];
  /** If set, metrics requests are held until it resolves. */
  hold: Promise<void> | undefined;
  close(): Promise<void>;
};

const group = "custom.metrics.k8s.io";
const resources = [
  { name: "pods/requests", singularName: "", namespaced: true, kind: "MetricValueList", verbs: ["get"] },
  { name: "shops", singularName: "shop", namespaced: true, kind: "Shop", verbs: ["get", "list"], shortNames: ["sh"] },
];

/** `name` is the serving certificate's name; `clients` is the PEM CA of its clients. */
export async function startAdapter(name: string, clients: string): Promise<AdapterServer> {
  const ca = await createCa("adapter");
  const leaf = await issueCertificate(ca, { commonName: name, dnsNames: [name], usage: ["server"] });
  const state: Pick<AdapterServer, "seen" | "hold"> = { seen: [], hold: undefined };
  const tls = { cert: leaf.certificate, key: leaf.key, ca: clients, requestCert: true, rejectUnauthorized: true };
  const server = createServer(tls, (request, response) => {
    const { pathname } = new URL(request.url ?? "", "https://adapter");
    state.seen.push({ path: request.url ?? "", client: clientOf(request), headers: request.headersDistinct });
    void Promise.resolve(pathname.includes("/namespaces/") ? state.hold : undefined).then(() => {
      const answer = answerTo(pathname);
      response.writeHead(answer === undefined ? 404 : 200, { "content-type": "application/json" });
      response.end(JSON.stringify(answer ?? { kind: "Status", code: 404 }));
    });
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  return Object.assign(state, {
    port: (server.address() as AddressInfo).port,
    caBundle: encodeBase64(utf8(ca.certificate)),
    close: () =>
      new Promise<void>((resolve) => {
        server.close(() => resolve());
        server.closeAllConnections();
      }),
  });
}

function clientOf({ socket }: IncomingMessage): string {
  const certificate = (socket as TLSSocket).getPeerCertificate();
  return String(certificate.subject.CN);
}

function answerTo(path: string): object | undefined {
  const apiVersion = `${group}/v1beta2`;
  if (path === `/apis/${apiVersion}`)
    return { kind: "APIResourceList", apiVersion: "v1", groupVersion: apiVersion, resources };
  if (path === `/openapi/v3/apis/${apiVersion}`) return { openapi: "3.0.0", info: { title: "adapter" } };
  if (!path.startsWith(`/apis/${apiVersion}/namespaces/default/pods/`)) return undefined;
  const describedObject = { kind: "Pod", namespace: "default", name: "p0", apiVersion: "v1" };
  return { kind: "MetricValueList", apiVersion, metadata: {}, items: [{ describedObject, value: "15" }] };
}
