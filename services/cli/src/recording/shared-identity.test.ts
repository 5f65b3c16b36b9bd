// Proves that a cluster's token goes to a shared recording only if that is of this cluster.
import { once } from "node:events";
import { createServer, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import type { ClusterIdentity } from "@keelson/history";
import { afterAll, expect, test } from "vitest";
import { openRecording } from "./open.ts";
import { digestsOf } from "./shared-identity.ts";

const servers: Server[] = [];
afterAll(() => servers.forEach((server) => server.close()));

/** Answers with the object, or with 403 if there is none. */
async function serve(answer: (query: string, token: string | undefined) => object | undefined): Promise<string> {
  const server = createServer((request, response) => {
    const body = answer(request.url?.split("?")[1] ?? "", request.headers.authorization);
    response.writeHead(body === undefined ? 403 : 200, { "content-type": "application/json" });
    response.end(JSON.stringify(body ?? {}));
  });
  servers.push(server.listen(0, "127.0.0.1"));
  await once(server, "listening");
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

const prod: ClusterIdentity = { server: "https://kubernetes.default.svc", uid: "prod" };

test.each([
  ["of the same cluster", prod, "prod", false, "secret"],
  ["of another cluster", prod, "staging", false, "records another cluster"],
  ["of another cluster, also a named one", prod, "staging", true, "records another cluster"],
  ["of a cluster whose UID the viewer may not get", prod, undefined, false, "is not known to record"],
  ["of such a cluster that the viewer names", prod, undefined, true, "secret"],
  ["that does not name its cluster", undefined, "prod", true, "does not say which cluster"],
])("a recording %s", async (_, recorded, uid, isNamed, expected) => {
  const received: (string | undefined)[] = [];
  const location = await serve((salt, token) => {
    received.push(token);
    return recorded && digestsOf(recorded, salt);
  });
  const server = await serve(() => (uid === undefined ? undefined : { metadata: { uid } }));
  const unset = { ca: undefined, certificate: undefined, key: undefined, namespace: undefined };
  const result = await openRecording({ location, caFile: undefined, isNamed }, () => ({
    ...unset,
    servers: [server],
    token: "secret",
  })).then(({ load }) => load().token, String);
  expect(result).toContain(expected);
  expect(received).toEqual([undefined]);
});
