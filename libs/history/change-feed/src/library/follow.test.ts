// Tests `follow()` over HTTP, against a server that ends its responses badly.
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { follow, followNats } from "./mod.ts";

const line = (cursor: string): string => `${JSON.stringify({ type: "bookmark", cursor })}\n`;

/** Each request gets the next answer. `cursors` has what each one asked for. */
async function serve(...answers: ((response: ServerResponse) => unknown)[]) {
  const cursors: (string | null)[] = [];
  const server = createServer((request, response) => {
    cursors.push(new URLSearchParams(request.url).get("cursor"));
    answers.shift()?.(response);
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const folder = mkdtempSync(join(tmpdir(), "keelson-follow-"));
  onTestFinished(() => {
    server.close().closeAllConnections();
    rmSync(folder, { recursive: true });
  });
  const kubeconfig = join(folder, "config");
  const clusters = [{ name: "a", cluster: { server: `http://127.0.0.1:${(server.address() as AddressInfo).port}` } }];
  const contexts = [{ name: "a", context: { cluster: "a" } }];
  writeFileSync(kubeconfig, JSON.stringify({ clusters, contexts, "current-context": "a" }));
  return { kubeconfig, cursors };
}

test("it resumes after the last whole event, and throws once it is rejected", { timeout: 30_000 }, async () => {
  const { kubeconfig, cursors } = await serve(
    (response) => response.end(`${line("a")}{"type":"create","cursor":"torn","after":{`),
    (response) => response.writeHead(503).end(),
    (response) => response.destroy(),
    (response) => response.end(line("b")),
    (response) => response.writeHead(403).end(),
  );
  const events = follow({ kubeconfig });
  expect((await events.next()).value?.cursor).toBe("a");
  expect((await events.next()).value?.cursor).toBe("b");
  await expect(events.next()).rejects.toMatchObject({ status: 403 });
  expect(cursors).toEqual([null, "a", "a", "a", "b"]);
});

test.for([true, false])(
  "its signal ends a wait and the connection (response begun: %s)",
  { timeout: 14_000 },
  async (isBegun) => {
    const asked = Promise.withResolvers<ServerResponse>();
    const { kubeconfig } = await serve((response) => {
      if (isBegun) response.write(line("a"));
      asked.resolve(response);
    });
    const abort = new AbortController();
    const events = follow({ kubeconfig, signal: abort.signal });
    if (isBegun) await events.next();
    const waiting = events.next();
    const closed = once(await asked.promise, "close");
    abort.abort(new Error("enough"));
    await expect(waiting).rejects.toThrow("enough");
    await closed;
  },
);

test("what the server warns of is passed on once", async () => {
  const warnings = vi.spyOn(process, "emitWarning").mockReturnValue();
  onTestFinished(() => warnings.mockRestore());
  const warning = '299 - "the kind \\"a\\" is not installed", 299 - "b, c"';
  const answer = (response: ServerResponse) => response.writeHead(200, { warning }).end(line("a"));
  const { kubeconfig } = await serve(answer, answer);
  const events = follow({ kubeconfig });
  for (let connections = 0; connections < 2; connections++) await events.next();
  await events.return();
  expect(warnings.mock.calls.map(([message]) => message)).toEqual(['the kind "a" is not installed', "b, c"]);
});

test.for<[object, RegExp]>([
  [{ namespace: "shop" }, /Did you mean "namespaces"/],
  [{ kinds: [] }, /all kinds are followed/],
  [{ namespaces: undefined }, /all namespaces are followed/],
  [{ labelSelector: "" }, /any labels/],
  [{ kubeconfig: undefined }, /the default cluster/],
  [{ kinds: [""] }, /none of which is empty/],
  [{ namespaces: [undefined] }, /none of which is empty/],
  [{ namespaces: "shop" }, /must be an array/],
  [{ labelSelector: { app: "web" } }, /must be a string/],
  [{ showSecrets: "no" }, /true or false/],
])("%j is rejected, also for repairs", async ([options, message]) => {
  await expect(follow(options).next()).rejects.toThrow(message);
  await expect(follow(options).next()).rejects.toThrow(TypeError);
  await expect(followNats({ servers: "127.0.0.1:1", repair: options }).next()).rejects.toThrow(message);
});

test("an option of the other function is rejected", async () => {
  await expect(follow({ servers: "127.0.0.1:1" } as object).next()).rejects.toThrow(/followNats/);
  await expect(followNats({ servers: "127.0.0.1:1", ...{ kinds: ["pods"] } }).next()).rejects.toThrow(/`repair`/);
  await expect(followNats({ servers: [] }).next()).rejects.toThrow(/at least one NATS server/);
});
