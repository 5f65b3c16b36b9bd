// Asks the proxies of other nodes, on their health port, whether a terminating pod is drained, or for a report.
import { AppError, concatBytes, text } from "@keelson/base";
import type { Clock, HttpClient, HttpClientResponse, HttpOrigin } from "@keelson/ports";
import { departureMaxMs, peerResponseBytesMax, peersAskedMax } from "./limits.ts";

export type PeerProxies = {
  readonly http: HttpClient;
  /** Addresses of the other nodes. */
  readonly peers: () => readonly string[];
  /** This proxy's health address (`host:port`); the others are assumed to use the same port. Empty if disabled. */
  readonly healthAddress: string;
};

export const departurePath = "/departures/";

/**
 * False if one of them still sends connections to the pod. A node that does not reply is assumed to run another proxy
 * or to have no rules.
 */
export async function askPeers({ http, peers, healthAddress }: PeerProxies, uid: string): Promise<boolean> {
  const port = portOf(healthAddress);
  if (port === undefined) return true;
  const answers = await Promise.all(
    peers()
      .slice(0, peersAskedMax)
      .map((address) => ask(http, `http://${address.includes(":") ? `[${address}]` : address}:${port}`, uid)),
  );
  return !answers.includes(503);
}

/** The port of `host:port`; undefined for an empty address. */
export function portOf(address: string): number | undefined {
  const digits = /:(\d+)$/.exec(address)?.[1];
  return digits === undefined ? undefined : Number(digits);
}

/** Undefined: no answer. */
async function ask(http: HttpClient, url: string, uid: string): Promise<number | undefined> {
  const origin = http.origin(url, undefined);
  try {
    const target = `${departurePath}${uid}`;
    const response = await origin.request({ method: "GET", target, timeoutMs: departureMaxMs });
    response.cancel();
    return response.status;
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    return undefined;
  } finally {
    origin.close();
  }
}

type PeerRequest = { readonly clock: Clock; readonly target: string; readonly timeoutMs: number };

/** The body of the response; undefined if the other proxy does not answer in time. */
export async function fetchFromPeer(
  origin: HttpOrigin,
  { clock, target, timeoutMs }: PeerRequest,
): Promise<string | undefined> {
  try {
    const response = await origin.request({ method: "GET", target, timeoutMs });
    const timer = clock.after(timeoutMs, () => response.cancel());
    return await readPeerBody(response).finally(() => timer.cancel());
  } catch (error) {
    if (error instanceof AppError) return undefined;
    throw error;
  }
}

/** Empty if the body is too large. */
async function readPeerBody(response: HttpClientResponse): Promise<string> {
  const pieces: Uint8Array[] = [];
  let size = 0;
  for await (const piece of response.body) {
    size += piece.length;
    if (size > peerResponseBytesMax) {
      response.cancel();
      return "";
    }
    pieces.push(piece);
  }
  return text(concatBytes(pieces));
}
