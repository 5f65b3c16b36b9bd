// Logs of a namespace, a workload or a pod, merged by time.
import { useVirtualizer } from "@tanstack/react-virtual";
import { type ReactNode, useLayoutEffect, useRef } from "react";
import type { Target } from "../../src/cluster/kinds.ts";
import { logLinesMax, logPageLines } from "../../src/limits.ts";
import type { LogBatch, LogLine } from "../../src/views/logs.ts";
import { Page, SearchField, Select } from "../components/controls.tsx";
import { Empty, Loaded } from "../components/states.tsx";
import { useDebounced, useOperation } from "../connection/use-operation.ts";
import { plural, timeOfDay } from "../format.ts";
import { Link, objectPath, useParameter, useScope } from "../shell/place.tsx";

export function LogsPage(): ReactNode {
  const { namespace } = useScope();
  return (
    <Page title="Logs" note={namespace && `The pods of ${namespace}`}>
      {namespace === "" ? (
        <div className="card">
          <Empty icon="logs" title="Choose a namespace">
            Logs are searched in one namespace at a time. Every workload and pod also has its own.
          </Empty>
        </div>
      ) : (
        <Logs containers={[]} />
      )}
    </Page>
  );
}

export function Logs({
  target,
  containers,
}: {
  readonly target?: Target;
  readonly containers: readonly string[];
}): ReactNode {
  const scope = useScope();
  const [[search, setSearch], [container, setContainer]] = [useParameter("search"), useParameter("container")];
  const settled = useDebounced(search, 300);
  const [before, setBefore] = useParameter("before");
  const logs = useOperation("logs", { ...scope, target, container, search: settled, before }, appended);
  const { lines: shown = [], source } = logs.result ?? {};
  const oldest = shown.length < logPageLines ? undefined : shown.find(({ time }) => time !== "")?.time;
  const isFollowing = scope.at === undefined && before === "" && logs.failure === undefined;
  return (
    <>
      <div className="tools">
        <span className="muted grow">
          {logs.result && `${plural(shown.length, "line")}${isFollowing ? ", following" : ""}`}
          {source === "kubelets" && ", without those of deleted pods"}
        </span>
        {oldest !== undefined && (
          <button type="button" disabled={logs.isStale} onClick={() => setBefore(oldest, { isNewEntry: true })}>
            Earlier lines
          </button>
        )}
        {before !== "" && (
          <button type="button" onClick={() => setBefore("", { isNewEntry: true })}>
            Latest lines
          </button>
        )}
        {containers.length > 1 && (
          <Select
            label="Container"
            value={container}
            onChange={setContainer}
            options={[["", "All containers"], ...containers.map((name) => [name, name] as const)]}
          />
        )}
        <SearchField label="Search the logs" value={search} onChange={setSearch} />
      </div>
      <Loaded from={logs}>
        {({ lines }) =>
          lines.length === 0 ? (
            <div className="card">
              <Empty icon="logs" title={settled === "" ? "No log lines" : "No line matches"} />
            </div>
          ) : (
            <Lines
              key={before}
              lines={lines}
              search={settled}
              namespace={target?.namespace ?? scope.namespace}
              hasPods={target?.resource !== "pods"}
              hasContainers={container === "" && (containers.length > 1 || hasSharedPod(lines))}
            />
          )
        }
      </Loaded>
    </>
  );
}

function appended(earlier: LogBatch, next: LogBatch): LogBatch {
  return next.isFirst ? next : { ...next, lines: [...earlier.lines, ...next.lines].slice(-logLinesMax) };
}

/** Whether one pod has lines of several containers. */
function hasSharedPod(lines: readonly LogLine[]): boolean {
  const containerOf = new Map(lines.map(({ pod, container }) => [pod, container]));
  return lines.some(({ pod, container }) => containerOf.get(pod) !== container);
}

type LinesProps = {
  readonly lines: readonly LogLine[];
  readonly search: string;
  readonly namespace: string;
  readonly hasPods: boolean;
  readonly hasContainers: boolean;
};

function Lines({ lines, search, namespace, hasPods, hasContainers }: LinesProps): ReactNode {
  const scroller = useRef<HTMLDivElement>(null);
  const isAtEnd = useRef(true);
  const virtual = useVirtualizer({
    count: lines.length,
    getScrollElement: () => scroller.current,
    estimateSize: () => 20,
    overscan: 10,
  });
  const height = virtual.getTotalSize();
  useLayoutEffect(() => {
    if (isAtEnd.current) scroller.current?.scrollTo({ top: height });
  }, [lines, height]);
  const pods = [...new Set(lines.map(({ pod }) => pod))];
  const podWidth = Math.max(...pods.map(({ length }) => length));
  const containerWidth = Math.max(...lines.map(({ container }) => container.length));
  return (
    <div
      ref={scroller}
      className="card logs"
      role="log"
      aria-label="Log lines"
      aria-live="off"
      tabIndex={0}
      onScroll={({ currentTarget: box }) =>
        (isAtEnd.current = box.scrollHeight - box.scrollTop - box.clientHeight < 40)
      }
    >
      <div className="grid-body" style={{ height }}>
        {virtual.getVirtualItems().map(({ index, start }) => {
          const { time, pod, container, stream, text } = lines[index] as LogLine;
          return (
            <div
              key={index}
              ref={virtual.measureElement}
              data-index={index}
              className={`log-line ${stream}`}
              style={{ transform: `translateY(${start}px)` }}
            >
              <time className="muted">{Date.parse(time) ? timeOfDay(Date.parse(time), { isPrecise: true }) : ""}</time>
              {hasPods && pod !== "" && (
                <Link
                  to={objectPath({ resource: "pods", namespace, name: pod }, "logs")}
                  className={`series-${pods.indexOf(pod) % 6}`}
                  title={`${pod}, container ${container}`}
                  tabIndex={-1}
                >
                  {pod.padEnd(podWidth)}
                </Link>
              )}
              {hasContainers && <span className="muted log-container">{container.padEnd(containerWidth)}</span>}
              <span className="log-text">{highlighted(text, search)}</span>
            </div>
          );
        })}
      </div>
    </div>
  );
}

function highlighted(text: string, search: string): ReactNode {
  if (search === "") return text;
  const pattern = new RegExp(`(${search.replaceAll(/[\\.+*?()|[\]{}^$]/g, "\\$&")})`, "i");
  return text.split(pattern).map((part, index) => (index % 2 === 1 ? <mark key={index}>{part}</mark> : part));
}
