// The files of the web application. An installed copy ships them built; a checkout builds them when a source changed.
import { execFile } from "node:child_process";
import { existsSync, globSync, readdirSync, readFileSync, statSync } from "node:fs";
import { extname, join } from "node:path";
import { promisify } from "node:util";
import { gzipSync } from "node:zlib";
import { sourceEnding } from "@keelson/supervisor";

export type Asset = { readonly type: string; readonly bytes: Buffer; readonly gzipped: Buffer };

const home = join(import.meta.dirname, "../..");
const isInstalled = sourceEnding === ".js";
const folder = isInstalled ? join(home, "public") : join(home, "../../node_modules/.cache/keelson/dashboard");

const types: Readonly<Record<string, string>> = {
  ".html": "text/html; charset=utf-8",
  ".js": "text/javascript; charset=utf-8",
  ".css": "text/css; charset=utf-8",
  ".svg": "image/svg+xml",
  ".txt": "text/plain; charset=utf-8",
};

/** By file name. */
export async function loadAssets(): Promise<ReadonlyMap<string, Asset>> {
  if (!isInstalled && isStale()) await promisify(execFile)(process.execPath, [join(home, "build/main.ts"), folder]);
  return new Map(
    readdirSync(folder).map((name) => {
      const bytes = readFileSync(join(folder, name));
      return [name, { type: types[extname(name)] ?? "application/octet-stream", bytes, gzipped: gzipSync(bytes) }];
    }),
  );
}

function isStale(): boolean {
  const page = join(folder, "index.html");
  const sources = globSync(["web/**/*.*", "build/*", "src/{protocol,limits}.ts", "../../package-lock.json"], {
    cwd: home,
  });
  return !existsSync(page) || sources.some((path) => statSync(join(home, path)).mtimeMs > statSync(page).mtimeMs);
}
