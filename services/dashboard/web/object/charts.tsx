// CPU and memory of a pod, a workload's pods or a node, against what they request, with changes marked.
import { type ReactNode, useEffect, useRef } from "react";
import Plot from "uplot";
import type { Target } from "../../src/cluster/kinds.ts";
import type { Usage } from "../../src/views/usage.ts";
import { SpanSelect } from "../components/controls.tsx";
import { Section } from "../components/labels.tsx";
import { Empty, Loaded, Notice } from "../components/states.tsx";
import { useOperation } from "../connection/use-operation.ts";
import { bytes, capitalized, cores, plural, timeOfDay } from "../format.ts";
import { useParameter, useScope } from "../shell/place.tsx";
import { colorOf } from "../shell/theme.ts";

const height = 170;
const powersOfTwo = Array.from({ length: 50 }, (_, power) => 2 ** power);

export function Charts({ target }: { readonly target: Target }): ReactNode {
  const [span, setSpan] = useParameter("span", "900000");
  const spanMs = Number(span) || 900_000;
  return (
    <>
      <div className="tools">
        <span className="muted grow">Vertical lines mark changes of this object.</span>
        <SpanSelect label="Range of the charts" value={spanMs} onChange={(ms) => setSpan(String(ms))} />
      </div>
      <Loaded from={useOperation("usage", { at: useScope().at, target, spanMs })}>
        {(usage) => (
          <>
            {usage.note !== "" && <Notice tone="none">{capitalized(usage.note)}</Notice>}
            {usage.series.length === 0 ? (
              <div className="card">
                <Empty icon="pulse" title="No measurements in this range" />
              </div>
            ) : (
              <>
                <Chart title="CPU" usage={usage} quantity="cpuCores" format={cores} />
                <Chart title="Memory" usage={usage} quantity="memoryBytes" format={bytes} />
              </>
            )}
            {usage.omitted > 0 && <p className="muted">{plural(usage.omitted, "smaller pod")} left out.</p>}
          </>
        )}
      </Loaded>
    </>
  );
}

type ChartProps = {
  readonly title: string;
  readonly usage: Usage;
  readonly quantity: "cpuCores" | "memoryBytes";
  readonly format: (value: number) => string;
};

function Chart({ title, usage, quantity, format }: ChartProps): ReactNode {
  const parent = useRef<HTMLDivElement>(null);
  useEffect(() => {
    const element = parent.current as HTMLElement;
    const { timesMs, series, reference, marks } = usage;
    const firstMs = timesMs.find((_, index) => series.some(({ memoryBytes }) => memoryBytes[index] !== null)) ?? 0;
    const lines = [
      ...series.map((one, index) => ({
        label: one.name,
        values: [...one[quantity]],
        stroke: colorOf(`series-${index % 6}`),
        dash: [],
      })),
      ...(reference[quantity] > 0
        ? [
            {
              label: reference.label,
              values: timesMs.map(() => reference[quantity]),
              stroke: colorOf("muted"),
              dash: [6, 4],
            },
          ]
        : []),
    ];
    const axis = {
      stroke: colorOf("muted"),
      grid: { stroke: colorOf("line"), width: 1 },
      ticks: { show: false },
      font: `12px ${getComputedStyle(element).fontFamily}`,
    };
    const drawMarks = (plot: Plot): void => {
      plot.ctx.fillStyle = colorOf("accent");
      for (const { atMs } of marks) {
        const x = plot.valToPos(atMs, "x", true);
        if (x >= plot.bbox.left && x <= plot.bbox.left + plot.bbox.width)
          plot.ctx.fillRect(x, plot.bbox.top, devicePixelRatio, plot.bbox.height);
      }
    };
    const last = (values: readonly (number | null)[]): number | null =>
      values.findLast((value) => value !== null) ?? null;
    const options: Plot.Options = {
      width: element.clientWidth,
      height,
      ms: 1,
      scales: {
        x: { min: firstMs, max: timesMs.at(-1) ?? firstMs },
        y: { range: (_, _min, max) => [0, (max || 1) * 1.1] },
      },
      axes: [
        { ...axis, space: 110, values: (_, ticks) => ticks.map((ms) => timeOfDay(ms)) },
        {
          ...axis,
          size: 72,
          ...(quantity === "memoryBytes" && { incrs: powersOfTwo }),
          values: (_, ticks) => ticks.map(format),
        },
      ],
      series: [
        { label: "Time", value: (_, ms) => (ms ? timeOfDay(ms) : "latest") },
        ...lines.map(({ values, ...line }): Plot.Series => {
          const value: Plot.Series.Value = (_, sample, _series, index) => {
            const shown = index === null ? last(values) : sample;
            return shown === null ? "–" : format(shown);
          };
          return { ...line, value, width: 1.5 };
        }),
      ],
      hooks: { draw: [drawMarks] },
    };
    const plot = new Plot(options, [[...timesMs], ...lines.map(({ values }) => values)], element);
    const observer = new ResizeObserver(() => plot.setSize({ width: element.clientWidth, height }));
    observer.observe(element);
    return () => {
      observer.disconnect();
      plot.destroy();
    };
  }, [usage, quantity, format]);
  return (
    <Section title={title}>
      <div ref={parent} className="chart" />
    </Section>
  );
}
