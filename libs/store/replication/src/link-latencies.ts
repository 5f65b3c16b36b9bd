// Measures the latency of the link between every two voters, from the reports that they exchange. A sample is the round
// trip of a report, or either member's wait for its disk or for a CPU if that is longer. Reports echo timestamps, so the
// members' clocks need not agree.
import { linkPeakSamples, linkTypicalSamples } from "./limits.ts";
import type { MemberId } from "./member.ts";

export interface LinkLatency {
  /** Reached by most of the last few samples, so a single stall does not move it. */
  readonly typicalMs: number;
  /** The second highest sample of a longer period. */
  readonly peakMs: number;
}

/** What one voter tells another, one to ten times a second. Times are whole milliseconds. */
export interface LatencyReport {
  /** On the sender's monotonic clock. */
  readonly sentMs: number;
  /** The `sentMs` of a report of the receiver, plus the time that the sender has held it. Each is echoed at most once. */
  readonly echoMs: number | undefined;
  /** The sender's longest wait for its WAL or for a CPU since its last report. */
  readonly waitMs: number;
  /** The sender's links that have enough samples. */
  readonly links: readonly (LinkLatency & { readonly peer: MemberId })[];
  /** Asks the leader not to hand over because it is slow (slow-member.ts). */
  readonly vetoesHandover: boolean;
}

interface Link {
  report: LatencyReport;
  heardMs: number;
  /** Its first report since the last one that it was sent: `sentMs` minus the time of arrival. */
  echoOffsetMs: number | undefined;
  /** The longest round trip since the last sample. */
  roundTripMs: number | undefined;
  samples: number[];
  latency: LinkLatency | undefined;
}

export class LinkLatencies {
  readonly #self: MemberId;
  readonly #silenceMaxMs: number;
  readonly #links = new Map<MemberId, Link>();

  /** A link is forgotten when its peer has been silent for `silenceMaxMs`. */
  constructor(self: MemberId, silenceMaxMs: number) {
    this.#self = self;
    this.#silenceMaxMs = silenceMaxMs;
  }

  received(from: MemberId, report: LatencyReport, nowMs: number): void {
    const link = this.#links.get(from) ?? newLink(report);
    this.#links.set(from, link);
    link.report = report;
    link.heardMs = nowMs;
    link.echoOffsetMs ??= report.sentMs - nowMs;
    if (report.echoMs !== undefined) link.roundTripMs = Math.max(link.roundTripMs ?? 0, nowMs - report.echoMs);
  }

  /** Takes at most one sample of each link, so the reports that have queued up behind one stall count once. */
  sample(waitMs: number, nowMs: number): void {
    for (const [peer, link] of this.#links) {
      if (nowMs - link.heardMs > this.#silenceMaxMs) this.#links.delete(peer);
      if (link.roundTripMs === undefined) continue;
      const sample = Math.round(Math.max(link.roundTripMs, waitMs, link.report.waitMs));
      link.roundTripMs = undefined;
      link.samples = [...link.samples, sample].slice(-linkPeakSamples);
      link.latency = summarize(link.samples);
    }
  }

  /** The echo for the next report to `peer`. */
  takeEcho(peer: MemberId, nowMs: number): number | undefined {
    const link = this.#links.get(peer);
    if (link?.echoOffsetMs === undefined) return undefined;
    const echoMs = Math.round(nowMs + link.echoOffsetMs);
    link.echoOffsetMs = undefined;
    return echoMs;
  }

  /** This member's links, for its reports. */
  get own(): LatencyReport["links"] {
    return [...this.#links].flatMap(([peer, { latency }]) => (latency === undefined ? [] : { peer, ...latency }));
  }

  /** The link as `from` measures it. Undefined if either end is silent, or runs a release without reports. */
  between(from: MemberId, to: MemberId): LinkLatency | undefined {
    if (from === this.#self) return this.#links.get(to)?.latency;
    return this.#links.get(from)?.report.links.find(({ peer }) => peer === to);
  }

  /** The highest sample that any of this member's links has in its period. */
  get slowestMs(): number {
    return Math.max(0, ...[...this.#links.values()].flatMap(({ samples }) => samples));
  }

  get isHandoverVetoed(): boolean {
    return [...this.#links.values()].some(({ report }) => report.vetoesHandover);
  }
}

function newLink(report: LatencyReport): Link {
  return { report, heardMs: 0, echoOffsetMs: undefined, roundTripMs: undefined, samples: [], latency: undefined };
}

function summarize(samples: readonly number[]): LinkLatency | undefined {
  if (samples.length < linkTypicalSamples.of) return undefined;
  const descending = (a: number, b: number): number => b - a;
  return {
    typicalMs: samples.slice(-linkTypicalSamples.of).sort(descending)[linkTypicalSamples.reachedBy - 1] ?? 0,
    peakMs: samples.toSorted(descending)[1] ?? 0,
  };
}
