// The registry that both clusters pull from, whatever host an image names. A repository's first path element decides how
// it behaves, so that scenarios need no setup: see `pulled` in manifests.ts.
import { once } from "node:events";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import { setTimeout as sleep } from "node:timers/promises";
import { architectureHere, type Blob, file } from "@keelson/images";
import { type ImageConfig, pack } from "../../../../libs/installer/images/src/archive/oci-archive.ts";
import { webImage } from "../../../../libs/installer/images/src/recipes/web.ts";

export const registryPort = 5_000;
export const registryLogin = { username: "reader", password: "parity" } as const;
const slowPullMs = 8_000;

/** What an image with this tag sets beyond `keelson.local/web:1`. Every image has its tag in the file /tag. */
const configOfTag: Readonly<Record<string, ImageConfig>> = {
  "user-number": { User: "1000" },
  "user-name": { User: "nobody" },
  "user-and-group": { User: "1000:2000" },
  entrypoint: { Entrypoint: ["echo", "entrypoint"], Cmd: ["cmd"] },
  environment: { Env: ["PATH=/bin", "FROM_IMAGE=image", "OVERRIDDEN=image"], WorkingDir: "/www" },
};

/** Listens on all addresses of the calling network namespace, which has no way out. Returns a function that stops it. */
export async function serveRegistry(): Promise<() => void> {
  const web = webImage(architectureHere());
  const blobs = new Map<string, Blob>();
  const manifestOf = (tag: string): Blob => {
    const known = blobs.get(tag);
    if (known !== undefined) return known;
    const users = "root:x:0:0:root:/root:/bin/sh\nnobody:x:65534:65534::/:/bin/false\napp:x:1000:1000::/:/bin/sh\n";
    const groups = "root:x:0:\nnogroup:x:65534:\napp:x:1000:\nextra:x:50000:app\n";
    const layers = [...web.layers, [file("tag", `${tag}\n`), file("etc/passwd", users), file("etc/group", groups)]];
    const image = pack({ ...web, layers, config: { ...web.config, ...configOfTag[tag] } });
    for (const blob of [image.manifest, image.config, ...image.layers]) blobs.set(blob.digest, blob);
    blobs.set(tag, image.manifest);
    return image.manifest;
  };
  const answer = async (request: IncomingMessage, response: ServerResponse): Promise<unknown> => {
    const [, behaviour, reference = ""] = /^\/v2\/(\w+)\/.*(?:manifests|blobs)\/([^?]+)/.exec(request.url ?? "") ?? [];
    const login = `Basic ${btoa(`${registryLogin.username}:${registryLogin.password}`)}`;
    if (behaviour === "private" && request.headers.authorization !== login)
      return response.writeHead(401, { "www-authenticate": 'Basic realm="parity"' }).end();
    if (!["public", "private", "slow"].includes(behaviour ?? "")) return response.writeHead(404).end();
    if (behaviour === "slow" && request.method === "HEAD") await sleep(slowPullMs);
    const blob = reference.startsWith("sha256:") ? blobs.get(reference) : manifestOf(reference);
    if (blob === undefined) return response.writeHead(404).end();
    const body = Buffer.concat(blob.pieces);
    const headers = { "content-type": blob.mediaType, "docker-content-digest": blob.digest };
    return response.writeHead(200, { ...headers, "content-length": body.length }).end(body);
  };
  const server = createServer((request, response) => void answer(request, response)).listen(registryPort, "0.0.0.0");
  await once(server, "listening");
  return () => server.close().closeAllConnections();
}
