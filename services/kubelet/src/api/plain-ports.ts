// The kubelet's plain HTTP ports, as upstream: the local healthz port, and the optional unauthenticated read-only port.
import { AppError } from "@keelson/base";
import type { HttpHandler, HttpServer, Logger, Scope } from "@keelson/ports";
import { plainPortRetryMs } from "../limits.ts";

export type PlainPort = { readonly address: string; readonly handler: HttpHandler };

/** Serves until the scope stops. A port that is in use is retried, and does not block the rest of the kubelet. */
export async function servePlainPort(
  world: { readonly httpServer: HttpServer; readonly logger: Logger },
  { address, handler }: PlainPort,
  scope: Scope,
): Promise<void> {
  for (let tries = 0; !scope.stopped; tries++) {
    try {
      const listener = await world.httpServer.listen({ address, tls: undefined }, handler);
      scope.onStop(() => void listener.close(0));
      return;
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      if (tries === 0)
        world.logger.log("warn", "cannot listen on a port; will retry", { address, reason: error.message });
      await scope.sleep(plainPortRetryMs);
    }
  }
}
