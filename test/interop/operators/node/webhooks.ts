// The operator's webhooks: defaulting, validation and conversion of Sites.
import { Buffer } from "node:buffer";
import { readFileSync } from "node:fs";
import { createServer } from "node:https";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { converted, defaulted, validationError, type OldSite, type Site } from "./site.ts";

type Review = {
  readonly apiVersion: string;
  readonly kind: string;
  readonly request: {
    readonly uid: string;
    readonly object: Site;
    readonly desiredAPIVersion: string;
    readonly objects: readonly (Site | OldSite)[];
  };
};

type Answer = (request: Review["request"]) => object;

const answers: Readonly<Record<string, Answer>> = {
  "/mutate-web-example-com-v1-site": ({ object }) => {
    const patch = [{ op: "add", path: "/spec", value: defaulted(object).spec }];
    return { allowed: true, patchType: "JSONPatch", patch: Buffer.from(JSON.stringify(patch)).toString("base64") };
  },
  "/validate-web-example-com-v1-site": ({ object }) => {
    const message = validationError(object);
    return message === undefined ? { allowed: true } : { allowed: false, status: { code: 403, message } };
  },
  "/convert": ({ objects, desiredAPIVersion }) => ({
    result: { status: "Success" },
    convertedObjects: objects.map((object) => converted(object, desiredAPIVersion)),
  }),
};

/** Serves with `tls.crt` and `tls.key` of a directory, as they come from a Secret. */
export function serveWebhooks(port: number, certificates: string): void {
  const [cert, key] = ["tls.crt", "tls.key"].map((name) => readFileSync(join(certificates, name)));
  const server = createServer({ cert, key }, (request, response) => {
    void text(request).then((body) => {
      const answer = answers[(request.url ?? "").split("?")[0] as string];
      if (answer === undefined) return response.writeHead(404).end();
      const { apiVersion, kind, request: asked } = JSON.parse(body) as Review;
      const whole = { apiVersion, kind, response: { uid: asked.uid, ...answer(asked) } };
      return response.writeHead(200, { "content-type": "application/json" }).end(JSON.stringify(whole));
    });
  });
  server.listen(port);
}
