// An HTTPS server for admission and conversion webhooks in tests. It listens on loopback and has its own CA.
import { createNodeHttpServer } from "@keelson/adapters";
import { encodeBase64, text, utf8 } from "@keelson/base";
import { createCa, issueCertificate } from "@keelson/pki";

export type Review = {
  readonly apiVersion: string;
  readonly kind: string;
  readonly request: { readonly uid: string; readonly [field: string]: unknown };
};

type Said = object | string | undefined;

/** Returns the fields of `response`. A string is sent as it is; undefined makes the server hang. */
export type Answering = (review: Review, path: string) => Said | Promise<Said>;

export type WebhookServer = {
  readonly url: string;
  readonly port: number;
  /** For clientConfig. */
  readonly caBundle: string;
  readonly reviews: Review[];
  answer: Answering;
  close(): Promise<void>;
};

/** A JSON patch as webhooks send it. */
export function patchOf(operations: readonly object[]): object {
  return { allowed: true, patchType: "JSONPatch", patch: encodeBase64(utf8(JSON.stringify(operations))) };
}

export async function startWebhookServer(names: readonly string[] = []): Promise<WebhookServer> {
  const ca = await createCa("webhooks");
  const leaf = { commonName: "webhook", addresses: ["127.0.0.1"], dnsNames: names, usage: ["server" as const] };
  const tls = { ...(await issueCertificate(ca, leaf)), ca: ca.certificate };
  const server: { answer: Answering; readonly reviews: Review[] } = {
    answer: () => ({ allowed: true }),
    reviews: [],
  };
  const listener = await createNodeHttpServer().listen({ address: "127.0.0.1:0", tls }, async (request, response) => {
    const review = JSON.parse(text(await request.body(8 * 1024 * 1024))) as Review;
    server.reviews.push(review);
    const answer = await server.answer(review, request.path);
    if (answer === undefined) return;
    response.head(200, { "content-type": "application/json" });
    const { apiVersion, kind, request: asked } = review;
    const whole = { apiVersion, kind, response: { uid: asked.uid, ...Object(answer) } };
    response.end(utf8(typeof answer === "string" ? answer : JSON.stringify(whole)));
  });
  return Object.assign(server, {
    url: `https://${listener.address}`,
    port: Number(listener.address.split(":").at(-1)),
    caBundle: encodeBase64(utf8(ca.certificate)),
    close: () => listener.close(0),
  });
}
