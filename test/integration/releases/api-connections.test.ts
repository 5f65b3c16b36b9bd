// Changes of 1.35 to 1.37 in the API server's connections, incoming and outgoing. Every server here listens on loopback.
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { connect as connectHttp2 } from "node:http2";
import { createServer as createHttpsServer } from "node:https";
import { type AddressInfo, connect, createServer, type Server, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { json } from "node:stream/consumers";
import { connect as connectTls, createServer as createTlsServer } from "node:tls";
import { createNodeHttpClient, createNodeHttpServer } from "@keelson/adapters";
import { sha256Hex } from "@keelson/adapters/node";
import { createJwtKeys, verifyJwt } from "@keelson/adapters/tokens";
import { expect, it, onTestFinished } from "vitest";
import { readEgressRoutes, selectingEgress } from "../../../services/apiserver/src/egress/selector.ts";
import { createHandler } from "../../../services/apiserver/src/filters/handler.ts";
import { liveTls } from "../../../services/apiserver/src/tls.ts";
import { issue, type Issued } from "../http-clients/certificates.ts";
import { startWebhookServer } from "../webhooks/webhook-server.ts";
import { admissionApi, configMaps, startWith, webhookFor } from "./api-fixtures.ts";
import { core } from "./server.ts";

const ca = await issue({ isCa: true });
const serving = await issue({ issuer: ca });
const pairOf = ({ certificate, key }: Issued) => ({ cert: certificate, key, ca: ca.certificate });
const files: Record<string, string> = { cert: serving.certificate, key: serving.key, ca: ca.certificate };
const read = (path: string): string => files[path] ?? "";

async function listen(server: Server, socketPath?: string): Promise<number> {
  server.on("connection", (socket: Socket) => onTestFinished(() => void socket.destroy()));
  await once(socketPath === undefined ? server.listen(0, "127.0.0.1") : server.listen(socketPath), "listening");
  onTestFinished(() => void server.close());
  return (server.address() as AddressInfo).port;
}

async function startListening(...flags: string[]): Promise<number> {
  const { server } = await startWith({ flags });
  const tls = liveTls({ certificate: "cert", key: "key", ca: "ca" }, read, server.config.protocols.tls);
  const listener = await createNodeHttpServer().listen(
    { address: "127.0.0.1:0", tls },
    createHandler(server, { record: () => undefined }),
  );
  onTestFinished(() => listener.close(0));
  return Number(listener.address.split(":").at(-1));
}

/** Asks who the client is. `isOpen` says whether the connection takes another request afterwards. */
async function whoAmI(port: number, client?: Issued, headers = {}) {
  const session = connectHttp2(
    `https://127.0.0.1:${port}`,
    client === undefined ? { ca: ca.certificate } : pairOf(client),
  );
  onTestFinished(() => session.destroy());
  const path = "/apis/authentication.k8s.io/v1/selfsubjectreviews";
  const body = await json(session.request({ ":method": "POST", ":path": path, ...headers }).end("{}"));
  return { body, session, isOpen: !session.closed && !session.destroyed };
}

it("a client certificate gives its user's UID", async () => {
  const port = await startListening();
  const named = async (uids: string) =>
    (await whoAmI(port, await issue({ issuer: ca, subject: `CN=ann, ${uids}` }))).body;
  expect(await named("1.3.6.1.4.1.57683.2=u-1")).toMatchObject({
    status: { userInfo: { username: "ann", uid: "u-1" } },
  });
  expect(await named("1.3.6.1.4.1.57683.2=u-1, 1.3.6.1.4.1.57683.2=u-2")).toMatchObject({ code: 401 });
});

it("HTTP/2 connections of unauthenticated clients are closed after their response", async () => {
  const port = await startListening();
  expect(await whoAmI(port, await issue({ issuer: ca }))).toMatchObject({ isOpen: true });
  for (const [headers, code] of [
    [{}, 403],
    [{ authorization: "Bearer wrong" }, 401],
  ] as const) {
    const { body, isOpen } = await whoAmI(port, undefined, headers);
    expect({ body, isOpen }).toMatchObject({ body: { code }, isOpen: false });
  }
});

it("--tls-curve-preferences limits the key exchange", async () => {
  const port = await startListening("--tls-curve-preferences=24,4588");
  const shakeHands = async (ecdhCurve: string): Promise<void> => {
    const socket = connectTls({ host: "127.0.0.1", port, ca: ca.certificate, ecdhCurve });
    await once(socket, "secureConnect").finally(() => socket.destroy());
  };
  await shakeHands("P-384");
  await shakeHands("X25519MLKEM768");
  await expect(shakeHands("X25519:P-256")).rejects.toThrow("handshake failure");
});

it("a webhook is called again if it has just closed the kept-alive connection", async () => {
  const hook = createHttpsServer(pairOf(serving), (request, response) => {
    void json(request).then((body) => {
      const review = body as { request: { uid: string } };
      return response.end(JSON.stringify({ ...review, response: { uid: review.request.uid, allowed: true } }));
    });
  });
  const clientConfig = { url: `https://127.0.0.1:${await listen(hook)}`, caBundle: btoa(ca.certificate) };
  const test = await startWith({ http: createNodeHttpClient() });
  await test.create(`${admissionApi}/validatingwebhookconfigurations`, {
    metadata: { name: "w" },
    webhooks: [webhookFor(clientConfig)],
  });
  await test.create(configMaps, { metadata: { name: "a" } });
  await new Promise(setImmediate);
  // The next call is sent before the event loop has read the end of the connection.
  hook.closeAllConnections();
  const answer = await test.post(configMaps, { metadata: { name: "b" } });
  expect(answer.code, answer.text()).toBe(201);
});

/** A CONNECT proxy that notes each target, and leads all of them to one port on loopback. */
function proxyTo(port: number, targets: string[]): (socket: Socket) => void {
  return (socket) => {
    socket
      .on("error", () => undefined)
      .once("data", (head: Buffer) => {
        targets.push(head.toString().split(" ")[1] ?? "");
        const onward = connect(port, "127.0.0.1").on("error", () => undefined);
        socket.write("HTTP/1.1 200 OK\r\n\r\n");
        socket.pipe(onward).pipe(socket);
      });
  };
}

function routesOf(...egressSelections: object[]) {
  files["egress"] = JSON.stringify({
    apiVersion: "apiserver.k8s.io/v1beta1",
    kind: "EgressSelectorConfiguration",
    egressSelections,
  });
  return readEgressRoutes("egress", read);
}

const through = (name: string, transport: object, proxyProtocol = "HTTPConnect") => ({
  name,
  connection: { proxyProtocol, transport },
});

it("an egress selector sends each network through its proxy, whose certificate can have another name", async () => {
  const hook = await startWebhookServer(["hook.default.svc"]);
  onTestFinished(() => hook.close());
  const cluster: string[] = [];
  const controlPlane: string[] = [];
  const proxyTls = { ...pairOf(await issue({ issuer: ca, names: ["proxy.example"] })), requestCert: true };
  const url = `https://127.0.0.1:${await listen(createTlsServer(proxyTls, proxyTo(hook.port, cluster)))}`;
  const directory = mkdtempSync(join(tmpdir(), "egress-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const udsName = join(directory, "proxy");
  await listen(createServer(proxyTo(hook.port, controlPlane)), udsName);
  const createWith = async (tlsServerName: string) => {
    const tlsConfig = { caBundle: "ca", clientCert: "cert", clientKey: "key", tlsServerName };
    const routes = routesOf(
      through("cluster", { tcp: { url, tlsConfig } }),
      through("controlplane", { uds: { udsName } }),
    );
    const test = await startWith({ http: selectingEgress(createNodeHttpClient(), routes) });
    await test.create(`${core}/services`, {
      metadata: { name: "hook" },
      spec: { type: "ExternalName", externalName: "localhost", ports: [{ port: hook.port }] },
    });
    const webhooks = [{ service: { namespace: "default", name: "hook", port: hook.port } }, { url: hook.url }].map(
      (place, index) => ({
        ...webhookFor({ ...place, caBundle: hook.caBundle }),
        name: `w${index}.example.com`,
      }),
    );
    await test.create(`${admissionApi}/mutatingwebhookconfigurations`, { metadata: { name: "w" }, webhooks });
    return test.post(configMaps, { metadata: { name: "a" } });
  };
  expect((await createWith("")).text()).toContain("proxyconnect");
  expect(hook.reviews).toEqual([]);
  expect((await createWith("proxy.example")).code).toBe(201);
  expect({ cluster, controlPlane }).toEqual({
    cluster: [`localhost:${hook.port}`],
    controlPlane: [`127.0.0.1:${hook.port}`],
  });
});

it("an egress route that the server cannot take is an error", () => {
  const uds = { uds: { udsName: "/proxy" } };
  expect(() => routesOf(through("cluster", uds, "GRPC"))).toThrow("GRPC is not supported");
  expect(() => routesOf(through("etcd", uds))).toThrow("the store can only be reached directly");
});

it("the keys of a JWT issuer are fetched through its egress selection", async () => {
  const keys = createJwtKeys(serving.key, []);
  const provider = createHttpsServer(pairOf(serving), (_request, response) => {
    void keys.jwks().then((jwks) => response.end(JSON.stringify({ issuer: url, jwks_uri: `${url}/keys`, ...jwks })));
  });
  const port = await listen(provider);
  const url = `https://127.0.0.1:${port}`;
  const targets: string[] = [];
  const routes = routesOf(
    through("cluster", { tcp: { url: `http://127.0.0.1:${await listen(createServer(proxyTo(port, targets)))}` } }),
  );
  const issuer = { url, audiences: ["a"], certificateAuthority: ca.certificate, egressSelectorType: "cluster" };
  const jwt = [{ issuer, claimMappings: { username: { claim: "sub", prefix: "" } } }];
  const start = (egressNetworks: string[]) =>
    startWith({
      flags: ["--authentication-config=/authentication"],
      files: {
        "/authentication": JSON.stringify({
          apiVersion: "apiserver.config.k8s.io/v1",
          kind: "AuthenticationConfiguration",
          jwt,
        }),
      },
      http: selectingEgress(createNodeHttpClient(), routes),
      world: { egressNetworks, verifyJwt, sha256: sha256Hex },
    });
  await expect(start([])).rejects.toThrow("--egress-selector-config-file");
  const test = await start([...routes.keys()]);
  const token = await keys.sign({ iss: url, aud: "a", sub: "ann", exp: 2 ** 32 });
  expect((await test.send({ path: "/api", user: null, headers: { authorization: `Bearer ${token}` } })).code).toBe(200);
  expect(targets).toEqual([`127.0.0.1:${port}`, `127.0.0.1:${port}`]);
  expect(test.metrics()).toMatch(/jwks_fetch_last_key_set_info\{.*\} 1/);
});
