// A server that is healthy for ten seconds and then no more.
import { serveHttp } from "./http-routes.ts";

const HEALTHY_SECONDS = 10;

export function run(): void {
  const started = performance.now();
  const age = (): number => (performance.now() - started) / 1000;
  serveHttp(8080, {
    "/started": ({ response }) => response.end(`${age()}s`),
    "/healthz": ({ response }) => {
      if (age() > HEALTHY_SECONDS) response.writeHead(500).end(`error: ${age()}`);
      else response.end("ok");
    },
    "/redirect": ({ response, query }) => response.writeHead(302, { location: query.get("loc") ?? "" }).end(),
  });
}
