// Serves the container's own files.
import { createReadStream, readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { parseFlags } from "./flags.ts";
import { errorText } from "./go-text.ts";
import { serveHttp } from "./http-routes.ts";

export function run(args: readonly string[]): void {
  const { flags } = parseFlags(args, { port: 80 });
  serveHttp(flags.port, {
    "/": ({ response, path }) => {
      try {
        const file = join("/", decodeURIComponent(path));
        if (statSync(file).isDirectory()) response.end(`${readdirSync(file).sort().join("\n")}\n`);
        else createReadStream(file).pipe(response);
      } catch (error) {
        response.writeHead(404).end(`${errorText(error)}\n`);
      }
    },
  });
}
