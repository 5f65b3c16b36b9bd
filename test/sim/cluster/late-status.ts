// Delays a kubelet's writes of pod status, as a proxy does that drops its client and forwards the request all the same.
import { AppError } from "@keelson/base";
import type { HttpClient } from "@keelson/ports";
import type { Life } from "./host.ts";

const delayedShare = 0.3;

/** Each delay is at most `delayMsMax`. */
export function withLateStatus(client: HttpClient, { process, prng }: Life, delayMsMax: number): HttpClient {
  const chance = prng.fork("late-status");
  return {
    origin: (...address) => {
      const origin = client.origin(...address);
      return {
        request: (request) => {
          const isStatus = request.method === "PATCH" && /\/pods\/[^/]+\/status/.test(request.target);
          if (!isStatus || !chance.chance(delayedShare)) return origin.request(request);
          const forward = async (): Promise<unknown> => Array.fromAsync((await origin.request(request)).body);
          // Nobody waits for the outcome any more.
          process.clock.after(chance.float() * delayMsMax, () => void forward().catch(() => undefined));
          return Promise.reject(new AppError("net.disconnected", "connection reset", { retryable: true }));
        },
        upgrade: (request) => origin.upgrade(request),
        close: () => origin.close(),
      };
    },
  };
}
