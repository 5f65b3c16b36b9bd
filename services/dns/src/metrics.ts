// Metrics of the DNS server. Responses are counted in plain arrays and copied to the registry at each scrape, to keep
// the fast path cheap.
import type { Metrics } from "@keelson/ports";

const codes = ["NOERROR", "FORMERR", "SERVFAIL", "NXDOMAIN", "NOTIMP", "REFUSED"] as const;
const codesMax = 16;

export class AnswerCounts {
  readonly #counts = { datagram: new Float64Array(codesMax), stream: new Float64Array(codesMax) };

  constructor(metrics: Metrics, forwardedCount: () => number) {
    const answers = metrics.counter("dns_responses_total", "DNS responses by response code and transport.");
    const inFlight = metrics.gauge("dns_forwards_open", "Queries in flight to upstream servers.");
    metrics.onCollect(() => {
      inFlight.set(forwardedCount());
      for (const transport of ["datagram", "stream"] as const)
        for (const [code, count] of this.#counts[transport].entries()) {
          if (count > 0) answers.add(count, { way: transport, code: codes[code] ?? String(code) });
          this.#counts[transport][code] = 0;
        }
    });
  }

  count(answer: Uint8Array, transport: "datagram" | "stream"): void {
    const code = (answer[3] as number) & 0x0f;
    (this.#counts[transport][code] as number)++;
  }
}
