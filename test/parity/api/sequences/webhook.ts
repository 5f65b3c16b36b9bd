// An admission and conversion webhook on loopback, whose response each sequence chooses.
import { once } from "node:events";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { json } from "node:stream/consumers";
import type { JsonObject } from "@keelson/api";
import { createCa, issueCertificate } from "@keelson/pki";

export type Webhook = {
  readonly clientConfig: { readonly url: string; readonly caBundle: string };
  /** Returns the `response` of a review. By default it is allowed; a `patch` is given as a list. */
  respond: (request: JsonObject, urlPath: string) => JsonObject;
  readonly stop: () => void;
};

export async function startWebhook(): Promise<Webhook> {
  const authority = await createCa("webhook-ca");
  const { certificate, key } = await issueCertificate(authority, {
    commonName: "webhook",
    addresses: ["127.0.0.1"],
    usage: ["server"],
  });
  const server = createServer({ cert: certificate, key }, (incoming, outgoing) => {
    void json(incoming).then((review) => {
      const { request, ...head } = review as { readonly request: JsonObject };
      const { patch, ...rest } = webhook.respond(request, incoming.url?.split("?")[0] ?? "");
      const encoded = patch === undefined ? {} : { patchType: "JSONPatch", patch: btoa(JSON.stringify(patch)) };
      outgoing.setHeader("content-type", "application/json");
      outgoing.end(JSON.stringify({ ...head, response: { uid: request["uid"], allowed: true, ...rest, ...encoded } }));
    });
  });
  // The server in this process can be too busy to notice that an idle connection was closed.
  server.keepAliveTimeout = 0;
  await once(server.listen(0, "127.0.0.1"), "listening");
  const webhook: Webhook = {
    clientConfig: {
      url: `https://127.0.0.1:${(server.address() as AddressInfo).port}`,
      caBundle: btoa(authority.certificate),
    },
    respond: () => ({}),
    stop: () => server.close().closeAllConnections(),
  };
  return webhook;
}
