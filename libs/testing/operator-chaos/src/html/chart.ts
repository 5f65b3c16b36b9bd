// One SVG with a shared time axis: the faults, who led the store, latency and throughput. Calls are summarized in a fixed
// number of intervals, so its size does not depend on the length of the run.
import { markup, type Markup } from "./page.ts";

export type ChartMark = {
  readonly kind: "fault" | "heal" | "leader" | "note";
  readonly label: string;
  /** CLOCK_MONOTONIC, milliseconds (`performance.now`). */
  readonly atMs: number;
  /** Of the kind "leader". */
  readonly leader?: { readonly name: string; readonly term: number };
};

export type ChartCall = { readonly callMs: number; readonly returnMs: number; readonly ok: boolean };

type Run = {
  readonly startedMs: number;
  readonly endMs: number;
  readonly marks: readonly ChartMark[];
  readonly calls: readonly ChartCall[];
};

const width = 1_100;
const left = 76;
const right = width - 16;
const intervals = 140;
const titleHeight = 44;
const laneHeight = 22;
const latencyHeight = 190;
const throughputHeight = 90;
/** The latency axis is logarithmic from 1 ms. */
const latencyLabels = ["1 ms", "10 ms", "100 ms", "1 s", "10 s"];

type Scale = (atMs: number) => number;
type Panel = { readonly title: string; readonly height: number; readonly body: Markup };
type Interval = { readonly x: number; readonly latenciesMs: number[]; readonly failedMs: number[] };

export function chart(result: Run): Markup {
  const spanMs = Math.max(1, result.endMs - result.startedMs);
  const x: Scale = (atMs) =>
    round(left + Math.min(1, Math.max(0, (atMs - result.startedMs) / spanMs)) * (right - left));
  const marks = result.marks.toSorted((a, b) => a.atMs - b.atMs);
  const calls = intervalsOf(result, spanMs, x);
  const panels = [
    ...(marks.some(({ leader }) => leader !== undefined) ? [leaders(marks, x)] : []),
    ...(result.calls.length > 0 ? [latency(calls), throughput(calls, spanMs / intervals)] : []),
  ];
  let bottom = 20;
  const drawn = panels.map(({ title, height, body }) => {
    const top = bottom + titleHeight;
    bottom = top + height;
    return markup`<g transform="translate(0 ${top})"><text class="title" y="-14">${title}</text>${body}</g>`;
  });
  bottom = Math.max(bottom, 60);
  return markup`<svg viewBox="0 0 ${width} ${bottom + 24}" role="img" aria-label="The run over time; the tables below have the same events">
<text class="title" y="14">Faults</text>${faults(marks, x, bottom)}${drawn}${axis(spanMs, bottom)}</svg>`;
}

/** A fault is shaded until the next repair, unless another fault comes first. */
function faults(marks: readonly ChartMark[], x: Scale, bottom: number): readonly Markup[] {
  const steps = marks.filter(({ kind }) => kind === "fault" || kind === "heal");
  let number = 0;
  let labelledX = -Infinity;
  return steps.flatMap(({ kind, label, atMs }, index) => {
    if (kind !== "fault") return [];
    number++;
    const [from, next] = [x(atMs), steps[index + 1]];
    const length = next?.kind === "heal" ? round(x(next.atMs) - from) : 0;
    const hasRoom = from - labelledX > 22;
    if (hasRoom) labelledX = from;
    return markup`<g><title>${label}</title><rect class="fault" x="${from}" y="20" width="${length}" height="${bottom - 20}"/>
<path class="start" d="M${from} 20V${bottom}"/><text class="number" x="${from}" y="14" text-anchor="middle">${hasRoom ? number : ""}</text></g>`;
  });
}

function leaders(marks: readonly ChartMark[], x: Scale): Panel {
  const terms = marks.flatMap(({ leader, ...mark }) => (leader === undefined ? [] : [{ ...mark, ...leader }]));
  const names = [...new Set(terms.map(({ name }) => name))].sort();
  const lanes = names.map((name, lane) => rowLabel(name, lane * laneHeight + 9));
  const bars = terms.map(({ name, term, label, atMs }, index) => {
    const [from, y] = [x(atMs), names.indexOf(name) * laneHeight];
    const length = round(Math.max(1, x(terms[index + 1]?.atMs ?? Infinity) - from));
    return markup`<g><title>${label}</title><rect class="leader" x="${from}" y="${y}" width="${length}" height="18" rx="3"/>
<text class="term" x="${from + 5}" y="${y + 13}">${length > 64 ? `term ${term}` : ""}</text></g>`;
  });
  const title = "Leader of the store, until the next one was seen";
  return { title, height: names.length * laneHeight, body: markup`${lanes}${bars}` };
}

function latency(calls: readonly Interval[]): Panel {
  const decades = latencyLabels.length - 1;
  const y = (ms: number): number =>
    round(latencyHeight * (1 - Math.min(decades, Math.log10(Math.max(1, ms))) / decades));
  const grid = latencyLabels.map((label, decade) => rowLabel(label, y(10 ** decade)));
  const medians: string[] = [];
  const shapes = calls.map(({ x, latenciesMs, failedMs }, index) => {
    const [median, worst, failed] = [latenciesMs[latenciesMs.length >> 1], latenciesMs.at(-1), failedMs.at(-1)];
    const cross =
      failed === undefined
        ? ""
        : markup`<text class="failed" x="${x}" y="${y(failed) + 4}" text-anchor="middle">✕</text>`;
    if (median === undefined || worst === undefined) return cross;
    medians.push(`${calls[index - 1]?.latenciesMs.length ? "L" : "M"}${x} ${y(median)}h0`);
    return markup`<rect class="range" x="${round(x - 1.5)}" y="${y(worst)}" width="3" height="${round(y(median) - y(worst))}"/>${cross}`;
  });
  return {
    title: "Latency: median (line), slowest (bars), calls without an answer (✕)",
    height: latencyHeight,
    body: markup`${grid}${shapes}<path class="series" d="${medians.join("")}"/>`,
  };
}

function throughput(calls: readonly Interval[], intervalMs: number): Panel {
  const most = Math.max(1, ...calls.map(({ latenciesMs }) => latenciesMs.length));
  const points = calls.map(({ x, latenciesMs }) => `${x},${round(throughputHeight * (1 - latenciesMs.length / most))}`);
  const grid = [rowLabel(String(Math.round((most * 1000) / intervalMs)), 0), rowLabel("0", throughputHeight)];
  const body = markup`${grid}<polyline class="series" points="${points.join(" ")}"/>`;
  return { title: "Calls answered per second", height: throughputHeight, body };
}

/** By the time of the answer, with sorted latencies. */
function intervalsOf({ calls, startedMs }: Run, spanMs: number, x: Scale): readonly Interval[] {
  const all = Array.from({ length: intervals }, (_, index): Interval => {
    return { x: x(startedMs + ((index + 0.5) * spanMs) / intervals), latenciesMs: [], failedMs: [] };
  });
  for (const { callMs, returnMs, ok } of calls) {
    const interval = all[Math.min(intervals - 1, Math.floor(((returnMs - startedMs) / spanMs) * intervals))];
    interval?.[ok ? "latenciesMs" : "failedMs"].push(returnMs - callMs);
  }
  for (const { latenciesMs, failedMs } of all) for (const list of [latenciesMs, failedMs]) list.sort((a, b) => a - b);
  return all;
}

function axis(spanMs: number, y: number): readonly Markup[] {
  const seconds = spanMs / 1000;
  const step = [1, 2, 5, 10, 30, 60, 300, 600, 3_600].find((one) => seconds / one <= 12) ?? 7_200;
  return Array.from({ length: Math.floor(seconds / step) + 1 }, (_, index) => {
    const at = round(left + ((index * step) / seconds) * (right - left));
    return markup`<text x="${at}" y="${y + 18}" text-anchor="middle">${index * step} s</text>`;
  });
}

function rowLabel(label: string, y: number): Markup {
  return markup`<path class="grid" d="M${left} ${y}H${right}"/><text x="${left - 8}" y="${y + 4}" text-anchor="end">${label}</text>`;
}

function round(value: number): number {
  return Math.round(value * 10) / 10;
}
