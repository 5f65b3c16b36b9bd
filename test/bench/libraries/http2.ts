// libs/platform/http2 beside node:http2 as an HTTPS server: CPU time of the serving process per request, TLS included.
import { fork } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import { createNodeHttpClient } from "@keelson/adapters/http";
import type { HttpClientRequest, TlsMaterial } from "@keelson/ports";
import { makePki } from "../../../libs/platform/adapters/test/pki.ts";
import { printRow } from "./measure.ts";

const get: HttpClientRequest = { method: "GET", target: "/api/v1/namespaces/default/pods/web" };
const put: HttpClientRequest = { ...get, method: "PUT", body: new Uint8Array(3_000) };
const loads = [
  { what: "GET of 3 KB, 64 in flight", request: get, inFlight: 64, count: 30_000 },
  { what: "PUT of 3 KB, 64 in flight", request: put, inFlight: 64, count: 30_000 },
  { what: "GET of 3 KB, 1 in flight", request: get, inFlight: 1, count: 5_000 },
] as const;

export async function http2(): Promise<void> {
  const { server } = await makePki();
  const [ours, nodes] = [await measure("libs/platform/http2", server), await measure("node:http2", server)];
  printRow("HTTPS server", "libs/platform/http2", "node:http2");
  for (const [i, { what }] of loads.entries()) printRow(`  ${what}, µs`, ours[i] ?? 0, nodes[i] ?? 0);
}

async function measure(implementation: string, tls: TlsMaterial): Promise<readonly number[]> {
  const server = fork(join(import.meta.dirname, "http2-server.ts"), [implementation], { stdio: "inherit" });
  const ask = async <Answer>(message: object): Promise<Answer> => {
    server.send(message);
    return ((await once(server, "message")) as [Answer])[0];
  };
  try {
    const origin = createNodeHttpClient({ http2: true }).origin(`https://${await ask<string>(tls)}`, { ca: tls.ca });
    const run = async ({ request, inFlight, count }: (typeof loads)[number]): Promise<number> => {
      const before = await ask<number>({});
      let left = count;
      const client = async (): Promise<void> => {
        while (left-- > 0) await buffer((await origin.request(request)).body);
      };
      await Promise.all(Array.from({ length: inFlight }, client));
      return ((await ask<number>({})) - before) / count;
    };
    await run(loads[0]); // warms the compiler up
    const micros: number[] = [];
    for (const load of loads) micros.push(await run(load));
    origin.close();
    return micros;
  } finally {
    server.kill();
  }
}
