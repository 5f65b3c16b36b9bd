// Compares this machine's clock with those of the API servers, by the Date header of their responses.
import { request } from "node:https";
import { hostOf } from "../api/server-addresses.ts";
import type { Skew } from "./checks.ts";

const timeoutMs = 5_000;
/** The header is rounded down to a second. */
const resolutionMs = 1_000;

/** `servers`: `host:port` of each. One that does not answer is left out. */
export async function measureSkews(servers: readonly string[], ca: string): Promise<readonly Skew[]> {
  const skews = await Promise.all(
    servers.map(async (server) => {
      const askedMs = Date.now();
      const theirsMs = await dateAt(server, ca);
      if (Number.isNaN(theirsMs)) return [];
      // Only what the duration of the request cannot explain.
      const aheadMs = Math.max(0, askedMs - theirsMs - resolutionMs) + Math.min(0, Date.now() - theirsMs);
      return [{ host: hostOf(server), aheadMs }];
    }),
  );
  return skews.flat();
}

function dateAt(server: string, ca: string): Promise<number> {
  return new Promise((resolve) => {
    const call = request(
      `https://${server}/livez`,
      { ca, agent: false, signal: AbortSignal.timeout(timeoutMs) },
      (response) => {
        response.on("error", () => undefined).resume();
        resolve(Date.parse(response.headers.date ?? ""));
      },
    );
    call.on("error", () => resolve(Number.NaN)).end();
  });
}
