// Proves what a person's commands send for each kind of kubeconfig, over real connections. Where kubectl is installed, it
// must send the same.
import { execFile, spawnSync } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import { createServer as createTlsServer } from "node:https";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { promisify } from "node:util";
import { gzipSync } from "node:zlib";
import { createCa, issueCertificate } from "@keelson/pki";
import { expect, onTestFinished, test, vi } from "vitest";
import { Connection } from "./connection.ts";
import { followUserKubeconfig } from "./kubeconfig.ts";

const ca = await createCa("test");
const serving = await issueCertificate(ca, { commonName: "api", addresses: ["127.0.0.1"], usage: ["server"] });
const trusting = { "certificate-authority-data": btoa(ca.certificate) };
const hasKubectl = spawnSync("sh", ["-c", "command -v kubectl"]).status === 0;
const jwt = (exp: number): string => `e30.${Buffer.from(JSON.stringify({ exp })).toString("base64url")}.c2ln`;
const validToken = jwt(4e9);

type Handler = (request: IncomingMessage, response: ServerResponse) => unknown;

const echoIdentity: Handler = ({ headersDistinct }, response) => {
  const shown = Object.entries(headersDistinct).filter(([name]) =>
    /^(authorization|impersonate-|accept-encoding)/.test(name),
  );
  response.end(JSON.stringify(Object.fromEntries(shown)));
};

async function serve(handle: Handler, scheme = "https") {
  const server = scheme === "https" ? createTlsServer({ cert: serving.certificate, key: serving.key }) : createServer();
  server.on(
    "request",
    (request: IncomingMessage, response: ServerResponse) =>
      void handle(request, response.setHeader("content-type", "application/json")),
  );
  await once(server.listen(0, "127.0.0.1"), "listening");
  const folder = mkdtempSync(join(tmpdir(), "keelson-connection-"));
  onTestFinished(() => {
    server.close().closeAllConnections();
    rmSync(folder, { recursive: true });
  });
  const url = `${scheme}://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const kubeconfig = join(folder, "config");
  const connect = async (user: object, cluster: object = trusting) => {
    const contexts = [{ name: "c", context: { cluster: "c", user: "ada" } }];
    const clusters = [{ name: "c", cluster: { server: url, ...cluster } }];
    writeFileSync(
      kubeconfig,
      JSON.stringify({ "current-context": "c", contexts, clusters, users: [{ name: "ada", user }] }),
    );
    const config = await followUserKubeconfig({ kubeconfig, dataDir: undefined, context: undefined }, process.env);
    return new Connection(config, { command: "test", as: undefined }).api;
  };
  return { url, folder, kubeconfig, connect };
}

const oidc = (config: object) => ({ "auth-provider": { name: "oidc", config: { "client-id": "cli", ...config } } });
const gzip = { "accept-encoding": ["gzip"] };

test.for([
  { name: "a username", user: { username: "a", password: "b" }, sent: { ...gzip, authorization: ["Basic YTpi"] } },
  {
    name: "an ID token",
    user: oidc({ "id-token": validToken, "idp-issuer-url": "https://127.0.0.1:1" }),
    sent: { ...gzip, authorization: [`Bearer ${validToken}`] },
  },
  {
    name: "impersonation",
    user: { token: "t", as: "é", "as-uid": "1", "as-groups": ["x", "y"], "as-user-extra": { "a/b": ["z"] } },
    sent: {
      ...gzip,
      authorization: ["Bearer t"],
      "impersonate-user": ["Ã©"],
      "impersonate-uid": ["1"],
      "impersonate-group": ["x", "y"],
      "impersonate-extra-a%2fb": ["z"],
    },
  },
  { name: "plain HTTP", scheme: "http", user: { token: "t" }, cluster: {}, sent: gzip },
  {
    name: "no compression",
    user: { token: "t" },
    cluster: { ...trusting, "disable-compression": true },
    sent: { authorization: ["Bearer t"] },
  },
])("$name is sent as kubectl sends it", async ({ scheme, user, cluster, sent }) => {
  const { connect, kubeconfig } = await serve(echoIdentity, scheme);
  expect(await (await connect(user, cluster)).call("GET", "/")).toEqual(sent);
  if (!hasKubectl) return;
  const { stdout } = await promisify(execFile)("kubectl", ["get", "--raw=/", `--kubeconfig=${kubeconfig}`]);
  expect(JSON.parse(stdout)).toEqual(sent);
});

test("a server is verified unless the kubeconfig says otherwise, which gives one warning", async () => {
  const { connect } = await serve(echoIdentity);
  const insecure = { "insecure-skip-tls-verify": true };
  await expect((await connect({}, {})).call("GET", "/")).rejects.toThrow("certificate");
  await expect(connect({}, { ...trusting, ...insecure })).rejects.toThrow("has both");
  using written = vi.spyOn(process.stderr, "write").mockReturnValue(true);
  for (const _ of [1, 2]) await (await connect({}, insecure)).call("GET", "/");
  expect(written.mock.calls).toEqual([[expect.stringContaining("certificate is not verified")]]);
});

test("redirects are followed, unless they would change a write", async () => {
  const { connect } = await serve(({ url = "", method }, response) => {
    const [, status, location] = /^\/(30\d)([^?]*)/.exec(url) ?? [];
    if (location !== undefined) return response.writeHead(Number(status), { location }).end();
    return response.setHeader("content-encoding", "gzip").end(gzipSync(JSON.stringify({ method })));
  });
  const api = await connect({});
  expect(await api.call("GET", "/302/pods")).toEqual({ method: "GET" });
  expect(await api.call("POST", "/307/pods", {})).toEqual({ method: "POST" });
  await expect(api.call("POST", "/302/pods", {})).rejects.toMatchObject({ status: 302 });
  await expect(api.call("POST", "/307/pods?dryRun=All", {})).rejects.toMatchObject({ status: 307 });
});

test("a plug-in runs while the process goes on, and again when its token is rejected", async () => {
  const { connect, folder } = await serve(({ headers }, response) =>
    headers.authorization === "Bearer new"
      ? response.end("{}")
      : response.writeHead(401).end('{"message":"Unauthorized"}'),
  );
  const answer = join(folder, "answer");
  const script = 'for _ in $(seq 500); do [ -s "$0" ] || sleep 0.05; done; cat "$0"';
  const connecting = connect({ exec: { command: "sh", args: ["-c", script, answer] } });
  setImmediate(() => writeFileSync(answer, "status: {token: old}"));
  const api = await connecting;
  writeFileSync(answer, "status: {token: new}");
  expect(await api.call("POST", "/", {})).toEqual({});
  await expect((await connect({ token: "old" })).call("GET", "/")).rejects.toThrow(
    'Unauthorized: the server rejects the credentials of user "ada". They may have expired: log in again',
  );
});

test("an expired ID token is renewed, and the next refresh token is saved", async () => {
  const { connect, url, kubeconfig } = await serve(async (request, response) => {
    if (request.url === "/") return echoIdentity(request, response);
    if (request.method === "GET")
      return response.end(JSON.stringify({ token_endpoint: `https://${request.headers.host}/token` }));
    const form = new URLSearchParams(await text(request));
    if (form.get("client_id") !== "cli" || form.get("refresh_token") !== "first+1")
      return response.writeHead(400).end();
    return response.end(JSON.stringify({ id_token: validToken, refresh_token: "second$&" }));
  });
  const provider = { "idp-issuer-url": url, "idp-certificate-authority-data": btoa(ca.certificate) };
  const api = await connect(oidc({ ...provider, "id-token": jwt(1), "refresh-token": "first+1" }));
  expect(await api.call("GET", "/")).toMatchObject({ authorization: [`Bearer ${validToken}`] });
  expect(JSON.parse(readFileSync(kubeconfig, "utf8"))).toMatchObject({
    users: [{ user: oidc({ ...provider, "id-token": validToken, "refresh-token": "second$&" }) }],
  });
  expect(existsSync(`${kubeconfig}.lock`)).toBe(false);
});

test("two commands that renew at once use the refresh token once, and both get the new ID token", async () => {
  const used: (string | null)[] = [];
  const { connect, url } = await serve(async (request, response) => {
    if (request.url === "/") return echoIdentity(request, response);
    if (request.method === "GET")
      return response.end(JSON.stringify({ token_endpoint: `https://${request.headers.host}/token` }));
    used.push(new URLSearchParams(await text(request)).get("refresh_token"));
    return response.end(JSON.stringify({ id_token: validToken, refresh_token: "second" }));
  });
  const provider = { "idp-issuer-url": url, "idp-certificate-authority-data": btoa(ca.certificate) };
  const user = oidc({ ...provider, "id-token": jwt(1), "refresh-token": "first" });
  for (const api of await Promise.all([connect(user), connect(user)]))
    expect(await api.call("GET", "/")).toMatchObject({ authorization: [`Bearer ${validToken}`] });
  expect(used).toEqual(["first"]);
});
