// The time slider. It moves every page to an earlier revision, which the address then holds.
import { type ReactNode, useEffect, useEffectEvent, useState } from "react";
import type { Clock, GapMark } from "../../src/views/clock.ts";
import { SpanSelect } from "../components/controls.tsx";
import { Icon } from "../components/icon.tsx";
import { Notice } from "../components/states.tsx";
import { connection } from "../connection/connection.ts";
import { useIsCurrent } from "../connection/use-operation.ts";
import { duration, timeOfDay } from "../format.ts";
import { useScope, useTravel } from "./place.tsx";
import { useKeys } from "./use-keys.ts";

const steps = 1_000;
const settleMs = 80;

export function TimeSlider({ clock }: { readonly clock: Clock | undefined }): ReactNode {
  const [{ at }, travel] = [useScope(), useTravel()];
  const isCurrent = useIsCurrent();
  const [spanMs, setSpanMs] = useState(3_600_000);
  /** Where the user holds the handle. A revision's own time can be much earlier, and the handle must not jump there. */
  const [held, setHeld] = useState<{ readonly ms: number; readonly revision?: number }>();
  const { marks = [], gaps = [], nowMs = Date.now(), viewed, oldest } = clock ?? {};
  const isHeld = held !== undefined && (held.revision === undefined || held.revision === at);
  const viewedMs = isHeld ? held.ms : at === undefined ? nowMs : (viewed?.atMs ?? nowMs);
  const fromMs = Math.max(oldest?.atMs ?? 0, Math.min(nowMs - spanMs, viewedMs));
  const fraction = (ms: number): number => (ms - fromMs) / Math.max(1, nowMs - fromMs);

  const arrive = useEffectEvent((ms: number, revision: number) => {
    setHeld({ ms, revision });
    travel(revision);
  });
  useEffect(() => {
    if (held === undefined || held.revision !== undefined) return undefined;
    let isWanted = true;
    const timer = setTimeout(() => {
      connection.call("revisionAt", { when: new Date(held.ms).toISOString() }).then(
        (revision) => isWanted && arrive(held.ms, revision),
        () => isWanted && setHeld(undefined),
      );
    }, settleMs);
    return () => {
      isWanted = false;
      clearTimeout(timer);
    };
  }, [held]);

  const jump = (revision: number | undefined): void => {
    setHeld(undefined);
    travel(revision);
  };
  // Both stop just before a change, so each step shows everything that the earlier one led to.
  const previous = marks.findLast(
    ({ revision }) => revision - 1 < (at ?? Infinity) && revision > (oldest?.revision ?? 0),
  );
  const next = marks.find(({ revision }) => revision - 1 > (at ?? Infinity));
  const back = (): void => previous && jump(previous.revision - 1);
  const forward = (): void => jump(next && next.revision - 1);
  useKeys({ "[": back, "]": forward, n: () => jump(undefined) });

  return (
    <section className="time-slider" aria-label="Time">
      <button
        type="button"
        className="quiet"
        aria-label="Before the previous change"
        title={previous && `Before ${previous.label}`}
        disabled={previous === undefined}
        onClick={back}
      >
        <Icon name="previous" />
      </button>
      <button
        type="button"
        className="quiet"
        aria-label="Past the next change"
        disabled={at === undefined}
        onClick={forward}
      >
        <Icon name="next" />
      </button>
      <SpanSelect label="Range of the time slider" value={spanMs} onChange={setSpanMs} hasMonth />
      <time className="muted">{timeOfDay(fromMs)}</time>
      <div className="track">
        {gaps
          .filter(({ untilMs = nowMs }) => untilMs > fromMs)
          .map(({ fromMs: startMs, untilMs = nowMs, label }) => (
            <span
              key={label}
              className="gap"
              role="img"
              aria-label={`Gap ${label}`}
              title={`Gap ${label}`}
              style={{
                left: `calc(8px + (100% - 16px) * ${Math.max(0, fraction(startMs))})`,
                right: `calc(8px + (100% - 16px) * ${1 - Math.min(1, fraction(untilMs))})`,
              }}
            />
          ))}
        {marks
          .filter(({ atMs }) => atMs >= fromMs)
          .map(({ revision, atMs, label }) => (
            <span
              key={revision}
              className="tick"
              title={`${timeOfDay(atMs)} ${label}`}
              style={{ left: `calc(8px + (100% - 16px) * ${fraction(atMs)})` }}
              onClick={() => jump(revision)}
            />
          ))}
        <input
          type="range"
          aria-label="Viewed time"
          aria-valuetext={at === undefined ? "now" : `${timeOfDay(viewedMs)}, revision ${at}`}
          max={steps}
          disabled={clock === undefined}
          value={Math.round(steps * fraction(viewedMs))}
          onChange={({ target: { valueAsNumber: step } }) =>
            step === steps ? jump(undefined) : setHeld({ ms: Math.ceil(fromMs + (step / steps) * (nowMs - fromMs)) })
          }
        />
      </div>
      <span className="moment">
        <time>{timeOfDay(viewedMs)}</time>
        <span className="muted">revision {at ?? viewed?.revision}</span>
      </span>
      <button
        type="button"
        className="live"
        aria-pressed={at === undefined && isCurrent}
        onClick={() => jump(undefined)}
      >
        {clock?.isSaved === true ? "End" : isCurrent || at !== undefined ? "Live" : "Not live"}
      </button>
    </section>
  );
}

/** The gaps of a recording that last, or that the viewed state may lie in. */
export function GapBanners({
  at,
  clock,
}: {
  readonly at: number | undefined;
  readonly clock: Clock | undefined;
}): ReactNode {
  const isViewed = ({ fromMs, untilMs }: GapMark): boolean =>
    at === undefined || clock === undefined
      ? untilMs === undefined
      : clock.viewed.atMs <= (untilMs ?? Infinity) && fromMs <= clock.viewedUntilMs;
  return clock?.gaps.filter(isViewed).map(({ label }) => (
    <Notice key={label} tone="pending" icon="offline" isBanner>
      <span>
        <strong>The recording has a gap</strong> {label}.
      </span>
    </Notice>
  ));
}

export function PastBanner({ at, clock }: { readonly at: number; readonly clock: Clock | undefined }): ReactNode {
  const travel = useTravel();
  const following = clock?.marks.find(({ revision }) => revision > at);
  return (
    <Notice tone="past" icon="clock" isBanner>
      <span className="ellipsis">
        <strong>You are viewing the past</strong>: revision {at}
        {clock?.viewed.revision === at && `, ${duration(clock.nowMs - clock.viewed.atMs)} ago`}.
        {following && ` Next: ${following.label}`}
      </span>
      <button type="button" onClick={() => travel(undefined)}>
        Return to now
      </button>
    </Notice>
  );
}
