// A small operator for the tests of `keelson chaos operator`. For each ConfigMap in the namespace `orders` it creates
// two in `pairs`. It also serves a webhook that calls the API. With PLANTED_BUG, it takes the first for both.
import { readFileSync } from "node:fs";
import type { IncomingMessage } from "node:http";
import { createServer, request } from "node:https";
import { createInterface } from "node:readline";
import { json } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";

type Item = { readonly metadata: { readonly name: string; readonly resourceVersion: string } };

const { KUBECONFIG = "", KEELSON_WEBHOOK_CERT_DIR, KEELSON_WEBHOOK_PORT, PLANTED_BUG } = process.env;
const kubeconfig = readFileSync(KUBECONFIG, "utf8");
const setting = (name: string): string => new RegExp(`${name}: (\\S+)`).exec(kubeconfig)?.[1] ?? "";
const ca = Buffer.from(setting("certificate-authority-data"), "base64");
const headers = { authorization: `Bearer ${setting("token")}`, "content-type": "application/json" };

/** Throws on a status of 500 or more. */
async function call(method: string, path: string, body?: object): Promise<IncomingMessage> {
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    const url = `${setting("server")}/api/v1/namespaces/${path}`;
    request(url, { method, ca, headers }, resolve).on("error", reject).end(JSON.stringify(body));
  });
  if ((response.statusCode ?? 0) >= 500) throw new Error(JSON.stringify(await json(response)));
  return response;
}

async function reconcile({ metadata: { name } }: Item): Promise<void> {
  for (const half of ["left", "right"]) {
    const response = await call("POST", "pairs/configmaps", { metadata: { name: `${name}-${half}` } });
    response.resume();
    if (response.statusCode === 409 && PLANTED_BUG !== undefined) return;
  }
}

async function listAndWatch(): Promise<void> {
  const list = (await json(await call("GET", "orders/configmaps?resourceVersion=0"))) as Item & { items: Item[] };
  for (const item of list.items) await reconcile(item);
  const input = await call("GET", `orders/configmaps?watch=true&resourceVersion=${list.metadata.resourceVersion}`);
  for await (const line of createInterface({ input })) {
    const { type, object } = JSON.parse(line) as { readonly type: string; readonly object: Item };
    if (type === "ADDED") await reconcile(object);
  }
}

const pem = (name: string): Buffer => readFileSync(`${KEELSON_WEBHOOK_CERT_DIR}/${name}`);
createServer({ cert: pem("tls.crt"), key: pem("tls.key") }, async (incoming, outgoing) => {
  const {
    request: { uid },
    ...review
  } = (await json(incoming)) as { readonly request: { readonly uid: string } };
  const allowed = (await call("GET", "pairs?resourceVersion=0")).resume().statusCode === 200;
  outgoing.setHeader("content-type", "application/json").end(JSON.stringify({ ...review, response: { uid, allowed } }));
}).listen(Number(KEELSON_WEBHOOK_PORT), "127.0.0.1");

for (;;) {
  await listAndWatch().catch((error: unknown) => process.stderr.write(`${String(error)}\n`));
  await sleep(10);
}
