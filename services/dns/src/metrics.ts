// Metrics of the DNS server. Responses are counted in plain arrays and copied to the registry at each scrape, to keep
// the fast path cheap.
import type { Metrics } from "@keelson/ports";

const codes = ["NOERROR", "FORMERR", "SERVFAIL", "NXDOMAIN", "NOTIMP", "REFUSED"] as const;
const codesMax = 16;

export class AnswerCounts {
  readonly #counts = { datagram: new Float64Array(codesMax), stream: new Float64Array(codesMax) };

  constructor(metrics: Metrics, openErrands: () => number) {
    const answers = metrics.counter("dns_responses_total", "DNS responses by response code and transport.");
    const errands = metrics.gauge("dns_forwards_open", "Queries in flight to upstream servers.");
    metrics.onCollect(() => {
      errands.set(openErrands());
      for (const way of ["datagram", "stream"] as const)
        for (const [code, count] of this.#counts[way].entries()) {
          if (count > 0) answers.add(count, { way, code: codes[code] ?? String(code) });
          this.#counts[way][code] = 0;
        }
    });
  }

  count(answer: Uint8Array, way: "datagram" | "stream"): void {
    const code = (answer[3] as number) & 0x0f;
    (this.#counts[way][code] as number)++;
  }
}
