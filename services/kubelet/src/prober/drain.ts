// Waits until a deleted pod is drained. It gets new connections through Services until the proxies of all nodes have
// removed it, and this node's proxy reports when they have (`services/kube-proxy/src/departures.ts`). Other proxies
// lack that endpoint; the pod is then stopped at once, as in upstream.
import { AppError } from "@keelson/base";
import type { HttpClient, Scope } from "@keelson/ports";
import { lastAnswersMs, proxyAddress } from "../limits.ts";

/** Resolves when stopping the pod would fail no new connection, or after `limitMs`. */
export type LastClients = (uid: string, limitMs: number) => Promise<void>;

export function createLastClients({ http, scope }: { readonly http: HttpClient; readonly scope: Scope }): LastClients {
  return async (uid, limitMs) => {
    const origin = http.origin(`http://${proxyAddress}`, undefined);
    try {
      const target = `/departures/${encodeURIComponent(uid)}`;
      const { status, cancel } = await origin.request({ method: "GET", target, timeoutMs: limitMs });
      cancel();
      if (status === 200) await scope.sleep(Math.min(lastAnswersMs, limitMs));
    } catch (error) {
      if (!(error instanceof AppError)) throw error; // no proxy on this node, or a timeout
    } finally {
      origin.close();
    }
  };
}
