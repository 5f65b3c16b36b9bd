// The timeline: a row for each object in its owner tree, with its states, Events and people's changes.
import { useVirtualizer } from "@tanstack/react-virtual";
import { type ReactNode, use, useEffect, useEffectEvent, useRef, useState } from "react";
import type { Target } from "../../src/cluster/kinds.ts";
import type { Lane } from "../../src/views/lanes.ts";
import type { Timeline as Data } from "../../src/views/timeline.ts";
import { Page, SpanSelect } from "../components/controls.tsx";
import { healthNames, ObjectLink } from "../components/labels.tsx";
import { Empty, Loaded, Notice } from "../components/states.tsx";
import { useOperation } from "../connection/use-operation.ts";
import { preciseDuration, timeOfDay } from "../format.ts";
import { useGoTo, useParameter, useScope, useTravel, ViewedTimeContext } from "../shell/place.tsx";
import { useKeys } from "../shell/use-keys.ts";

type Range = { readonly fromMs: number; readonly toMs: number };

const rowHeight = 28;
const rangeMinMs = 10;
const tickSteps = [
  1,
  2,
  5,
  10,
  20,
  50,
  100,
  200,
  500,
  ...[1, 2, 5, 10, 30, 60, 120, 300, 600, 1_800, 3_600, 10_800, 21_600, 86_400].map((s) => s * 1_000),
];

export function TimelinePage(): ReactNode {
  return (
    <Page
      title="Timeline"
      note="A bar leads to its moment, and a mark to its change. Zoom with + and −, or Ctrl and the wheel."
    >
      <Timeline />
    </Page>
  );
}

export function Timeline({ target }: { readonly target?: Target }): ReactNode {
  const [span, setSpan] = useParameter("span", "900000");
  const spanMs = Number(span) || 900_000;
  const [zoomed, setZoomed] = useState<Range>();
  const timeline = useOperation("timeline", { ...useScope(), spanMs, target });
  const choose = (ms: number): void => {
    setZoomed(undefined);
    setSpan(String(ms));
  };
  return (
    <>
      <div className="tools">
        <ul className="legend grow" aria-label="Legend">
          {(["ok", "pending", "failed", "done"] as const).map((health) => (
            <li key={health}>
              <span className={`bar tone-${health}`} /> {healthNames[health]}
            </li>
          ))}
          <li>
            <span className="mark mark-change" /> change
          </li>
          <li>
            <span className="mark mark-warning" /> warning
          </li>
        </ul>
        {zoomed && (
          <button type="button" onClick={() => setZoomed(undefined)}>
            Reset zoom
          </button>
        )}
        <SpanSelect label="Range of the timeline" value={spanMs} onChange={choose} />
      </div>
      <Loaded from={timeline}>
        {(data) =>
          data.lanes.length === 0 ? (
            <div className="card">
              <Empty icon="timeline" title="No workloads found in this range" />
            </div>
          ) : (
            <>
              {data.isTruncated && (
                <Notice tone="pending">
                  There is more than a timeline can hold. Choose a namespace or a shorter range.
                </Notice>
              )}
              <Chart data={data} zoomed={zoomed} onZoom={setZoomed} />
            </>
          )
        }
      </Loaded>
    </>
  );
}

function Chart({
  data,
  zoomed,
  onZoom,
}: {
  readonly data: Data;
  readonly zoomed: Range | undefined;
  readonly onZoom: (range: Range | undefined) => void;
}): ReactNode {
  const whole = { fromMs: data.fromMs, toMs: Math.max(use(ViewedTimeContext), data.fromMs + rangeMinMs) };
  const range = zoomed ?? whole;
  const spanMs = range.toMs - range.fromMs;
  const [scroller, axis] = [useRef<HTMLDivElement>(null), useRef<HTMLDivElement>(null)];
  const virtual = useVirtualizer({
    count: data.lanes.length,
    getScrollElement: () => scroller.current,
    estimateSize: () => rowHeight,
    overscan: 6,
  });
  /** `anchor` is the fraction of the range that stays in place, and `shift` the fraction by which it moves. */
  const zoom = (factor: number, anchor = 1, shift = 0): void => {
    const nextMs = Math.max(rangeMinMs, spanMs * factor);
    const fromMs = Math.max(
      whole.fromMs,
      Math.min(whole.toMs - nextMs, range.fromMs + anchor * (spanMs - nextMs) + shift * spanMs),
    );
    onZoom(nextMs >= whole.toMs - whole.fromMs ? undefined : { fromMs, toMs: fromMs + nextMs });
  };
  useKeys({
    "+": () => zoom(0.5),
    "=": () => zoom(0.5),
    "-": () => zoom(2),
    "0": () => onZoom(undefined),
    h: () => zoom(1, 0, -0.25),
    l: () => zoom(1, 0, 0.25),
  });
  const onWheel = useEffectEvent((event: WheelEvent) => {
    const { left = 0, width = 1 } = axis.current?.getBoundingClientRect() ?? {};
    const isZoom = event.ctrlKey || event.metaKey;
    if (!isZoom && Math.abs(event.deltaX) <= Math.abs(event.deltaY)) return;
    event.preventDefault();
    if (isZoom) zoom(Math.exp(event.deltaY / 200), Math.max(0, (event.clientX - left) / width));
    else zoom(1, 0, event.deltaX / width);
  });
  useEffect(() => {
    const element = scroller.current;
    element?.addEventListener("wheel", onWheel, { passive: false }); // React's own listeners are passive
    return () => element?.removeEventListener("wheel", onWheel);
  }, [scroller]);
  const step = tickSteps.find((ms) => ms >= spanMs / 7) ?? spanMs;
  const ticks = Array.from({ length: 8 }, (_, index) => (Math.ceil(range.fromMs / step) + index) * step).filter(
    (ms) => ms < range.toMs,
  );
  return (
    <div ref={scroller} className="card timeline" role="group" aria-label="Timeline" tabIndex={0}>
      <div className="lane axis">
        <span className="muted">{preciseDuration(spanMs)}</span>
        <div ref={axis} className="lane-track">
          {ticks.map((ms) => (
            <time key={ms} style={{ left: percent(range, ms) }}>
              {timeOfDay(ms, { isPrecise: step < 1_000 })}
            </time>
          ))}
        </div>
      </div>
      <div className="grid-body" style={{ height: virtual.getTotalSize() }}>
        {virtual.getVirtualItems().map(({ index, start }) => (
          <LaneRow key={index} lane={data.lanes[index] as Lane} range={range} top={start} />
        ))}
      </div>
    </div>
  );
}

function percent({ fromMs, toMs }: Range, ms: number): string {
  return `${(100 * (Math.max(fromMs, Math.min(toMs, ms)) - fromMs)) / (toMs - fromMs)}%`;
}

function LaneRow({
  lane: { target, depth, segments, marks },
  range,
  top,
}: {
  readonly lane: Lane;
  readonly range: Range;
  readonly top: number;
}): ReactNode {
  const [travel, goTo] = [useTravel(), useGoTo()];
  const isDeleted = segments.at(-1)?.state === undefined;
  return (
    <div
      className="lane"
      data-root={depth === 0}
      data-deleted={isDeleted}
      style={{ transform: `translateY(${top}px)` }}
    >
      <span className="ellipsis" style={{ paddingLeft: 14 * depth }}>
        <ObjectLink target={target} />
        <span className="hidden">
          {" "}
          {segments
            .map(({ state }) => state?.label ?? "deleted")
            .slice(-5)
            .join(", then ")}
        </span>
      </span>
      <div className="lane-track" aria-hidden>
        {segments.map(({ atMs, revision, state }, index) => {
          const endMs = segments[index + 1]?.atMs ?? Math.max(atMs, range.toMs);
          if (state === undefined || endMs < range.fromMs || atMs > range.toMs) return null;
          const title = `${state.label} from ${timeOfDay(atMs, { isPrecise: true })}, for ${preciseDuration(endMs - atMs)}`;
          return (
            <span
              key={revision}
              className={`bar tone-${state.health}`}
              title={title}
              style={{ left: percent(range, atMs), right: `calc(100% - ${percent(range, endMs)})` }}
              onClick={() => travel(revision)}
            >
              <span>{state.label}</span>
            </span>
          );
        })}
        {marks
          .filter(({ atMs }) => atMs >= range.fromMs && atMs <= range.toMs)
          .map(({ revision, atMs, label, type }) => (
            <span
              key={revision}
              className={`mark mark-${type}`}
              title={`${timeOfDay(atMs, { isPrecise: true })} ${label}`}
              style={{ left: percent(range, atMs) }}
              onClick={() => (type === "change" ? goTo(`/changes/${revision}`) : travel(revision))}
            />
          ))}
      </div>
    </div>
  );
}
