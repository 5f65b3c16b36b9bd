// A git repository and a Helm repository, both served over HTTP on loopback.
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import { basename, join } from "node:path";
import { buffer } from "node:stream/consumers";
import { gunzipSync } from "node:zlib";
import type { Manifest } from "@keelson/plan/testing";
import { stringify } from "yaml";

const port = 27_450;
export const gitUrl = `http://127.0.0.1:${port}/deploy.git`;
export const chartsUrl = `http://127.0.0.1:${port}/charts`;

/** `write` replaces the manifests in the work tree and returns their file. `commit` publishes them and returns the commit. */
export type Sources = Disposable & {
  readonly write: (objects: readonly Manifest[]) => string;
  readonly commit: () => string;
};

/** The Helm repository has the versions 1.0.0 and 2.0.0 of the chart in chart/. */
export async function serveSources(directory: string): Promise<Sources> {
  const tree = join(directory, "git");
  const charts = join(directory, "charts");
  const git = (words: readonly string[], input: Buffer | string = ""): Buffer =>
    execFileSync("git", ["-C", tree, "-c", "user.name=test", "-c", "user.email=test@example.com", ...words], { input });
  mkdirSync(tree);
  git(["init", "--initial-branch=main"]);
  for (const version of ["1.0.0", "2.0.0"])
    execFileSync("helm", [
      "package",
      `--destination=${charts}`,
      `--version=${version}`,
      join(import.meta.dirname, "chart"),
    ]);
  execFileSync("helm", ["repo", "index", charts]);

  // Flux speaks only git's smart protocol.
  const answer = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    const name = basename(request.url ?? "");
    if (name === "refs?service=git-upload-pack") {
      response.setHeader("content-type", "application/x-git-upload-pack-advertisement");
      response.write("001e# service=git-upload-pack\n0000");
      response.end(git(["upload-pack", "--stateless-rpc", "--advertise-refs", "."]));
    } else if (name === "git-upload-pack") {
      const body = await buffer(request);
      const wanted = request.headers["content-encoding"] === "gzip" ? gunzipSync(body) : body;
      response.setHeader("content-type", "application/x-git-upload-pack-result");
      response.end(git(["upload-pack", "--stateless-rpc", "."], wanted));
    } else if (existsSync(join(charts, name))) response.end(readFileSync(join(charts, name)));
    else response.writeHead(404).end();
  };
  const server = createServer((request, response) => void answer(request, response).catch(() => response.destroy()));
  await once(server.listen(port, "127.0.0.1"), "listening");
  return {
    write: (objects) => {
      const file = join(tree, "objects.yaml");
      writeFileSync(file, objects.map((one) => stringify(one, { aliasDuplicateObjects: false })).join("---\n"));
      return file;
    },
    commit: () => {
      git(["add", "."]);
      git(["commit", "--allow-empty", "--message=change"]);
      return String(git(["rev-parse", "HEAD"])).trim();
    },
    [Symbol.dispose]: () => server.close().closeAllConnections(),
  };
}
