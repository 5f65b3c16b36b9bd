// Stalls a process's watches of pods while its other connections work, as lost packets stall one TCP connection. Its view
// then has owners without the pods that were created for them.
import type { HttpClient, HttpClientRequest, HttpClientResponse } from "@keelson/ports";
import type { SimProcess } from "@keelson/sim";

const pollMs = 20;

export class StalledWatches {
  readonly #hosts = new Set<string>();

  set(host: string, isStalled: boolean): void {
    if (isStalled) this.#hosts.add(host);
    else this.#hosts.delete(host);
  }

  isStalled(host: string): boolean {
    return this.#hosts.has(host);
  }

  heal(): void {
    this.#hosts.clear();
  }

  wrap(client: HttpClient, process: SimProcess): HttpClient {
    return {
      origin: (...address) => {
        const origin = client.origin(...address);
        return {
          request: (request) =>
            isWatchOfPods(request)
              ? origin.request(request).then((response) => this.#stallable(response, process))
              : origin.request(request),
          upgrade: (request) => origin.upgrade(request),
          close: () => origin.close(),
        };
      },
    };
  }

  #stallable(response: HttpClientResponse, { host, clock }: SimProcess): HttpClientResponse {
    let isCancelled = false;
    const isStalled = (): boolean => this.isStalled(host) && !isCancelled;
    async function* body(): AsyncIterable<Uint8Array> {
      for await (const chunk of response.body) {
        while (isStalled()) await new Promise<void>((resolve) => void clock.after(pollMs, resolve));
        if (isCancelled) return;
        yield chunk;
      }
    }
    const cancel = (): void => {
      isCancelled = true;
      response.cancel();
    };
    return { ...response, body: body(), cancel };
  }
}

function isWatchOfPods({ target }: HttpClientRequest): boolean {
  return /\/pods\?.*\bwatch=/.test(target);
}
