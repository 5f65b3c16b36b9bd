// Proves that a kubelet always obtains a certificate: first with bootstrap credentials, then with its own, and with
// bootstrap credentials again if its certificate expired while no signer ran.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { createNodeDisk, createNodeFileTree, readTextFile } from "@keelson/adapters";
import { encodeBase64, text, utf8 } from "@keelson/base";
import { LiveKubeconfig } from "@keelson/control";
import type { ClientTls, HttpClient, OwnCertificates } from "@keelson/ports";
import { createScope } from "@keelson/process";
import { createVirtualClock, silentTelemetry } from "@keelson/sim";
import { afterEach, expect, it } from "vitest";
import { ClientIdentity } from "./client-identity.ts";

const lifeMs = 60_000;
const folder = mkdtempSync(`${tmpdir()}/keelson-identity-`);
afterEach(() => rmSync(folder, { recursive: true, force: true }));

const clock = createVirtualClock(() => new Promise<void>((resolve) => setImmediate(resolve)));
let keys = 0;
/** A fake certificate is its expiry time. */
const certificates: OwnCertificates = {
  newKey: () => `key ${++keys}`,
  keyId: (key) => key.replace(" ", "-"),
  request: async (_names, key) => key,
  read: (certificate) => {
    const endsMs = Number(/^ends (\d+)/.exec(certificate)?.[1]);
    return { commonName: "system:node:n1", dnsNames: [], addresses: [], beginsMs: endsMs - lifeMs, endsMs };
  },
  selfSigned: async () => ({ certificate: "", key: "" }),
};

/** Issues one-minute certificates, while signing is on, to any client with a token or a valid certificate. */
class Server {
  isSigning = true;
  readonly askedBy: string[] = [];

  readonly http: HttpClient = {
    origin: (_url, tls) => ({
      request: ({ method, headers, body }) => {
        const who = this.#who(headers?.["authorization"], tls);
        if (method === "POST") this.askedBy.push(who);
        const status = this.isSigning ? { certificate: encodeBase64(utf8(`ends ${clock.wallMs() + lifeMs}`)) } : {};
        const request = body === undefined ? {} : (JSON.parse(text(body)) as object);
        const answer = method === "GET" ? { code: 404 } : { ...request, status };
        const code = who === "nobody" ? 403 : method === "GET" ? 404 : 201;
        const bytes = utf8(JSON.stringify(answer));
        const content = (async function* () {
          yield bytes;
        })();
        return Promise.resolve({
          status: code,
          headers: { "content-type": "application/json" },
          body: content,
          cancel: () => undefined,
        });
      },
      upgrade: () => Promise.reject(new Error("nobody upgrades")),
      close: () => undefined,
    }),
  };

  #who(authorization: string | undefined, tls: ClientTls | undefined): string {
    if (authorization !== undefined) return authorization;
    const endsMs = certificates.read(tls?.certificate ?? "")?.endsMs ?? 0;
    return endsMs > clock.wallMs() ? "the node" : "nobody";
  }
}

it("a certificate is asked for with the token, then as the node, and with the token when it has ended", async () => {
  const scope = createScope("test", { clock, onFailure: (_path, error) => expect.unreachable(String(error)) });
  const server = new Server();
  const files = {
    kubeconfig: `${folder}/kubelet.conf`,
    bootstrapKubeconfig: `${folder}/bootstrap.conf`,
    certificates: folder,
  };
  const bootstrap = `clusters: [{name: c, cluster: {server: "https://a:1"}}]
users: [{name: u, user: {token: t}}]
contexts: [{name: x, context: {cluster: c, user: u}}]
`;
  writeFileSync(files.bootstrapKubeconfig, bootstrap);
  const secrets = { isPair: () => true };
  const world = {
    certificates,
    clock,
    scope,
    secrets,
    disk: createNodeDisk(),
    files: createNodeFileTree(),
    httpClient: server.http,
    logger: silentTelemetry.logger,
    readFile: readTextFile,
  };
  const identity = new ClientIdentity(world, files, "n1");
  await identity.obtain();
  const api = new LiveKubeconfig(files.kubeconfig, readTextFile, secrets);
  expect(api).toMatchObject({ servers: ["https://a:1"], certificate: expect.stringMatching(/^ends \d+\nkey 1$/) });
  await identity.obtain(); // has one
  await identity.renew(api);
  api.reload();
  expect([server.askedBy, api.key]).toEqual([["Bearer t", "the node"], expect.stringContaining("key 2")]);
  server.isSigning = false;
  const renewal = identity.renew(api);
  await clock.advance(2 * lifeMs);
  server.isSigning = true;
  await clock.advance(10_000);
  await renewal;
  expect(server.askedBy.at(-1)).toBe("Bearer t");
  rmSync(files.bootstrapKubeconfig);
  await identity.obtain(); // starts without the file
  await clock.advance(2 * lifeMs);
  await expect(identity.obtain()).rejects.toThrow("join it again");
  await scope.stop();
});
