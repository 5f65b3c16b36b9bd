// Logs of a namespace, a workload or a pod, merged by time. Pods that are gone are included.
import { useVirtualizer } from "@tanstack/react-virtual";
import { type ReactNode, useEffect, useLayoutEffect, useRef, useState } from "react";
import type { Target } from "../../src/cluster/kinds.ts";
import { logLinesMax } from "../../src/limits.ts";
import type { LogLine } from "../../src/views/logs.ts";
import { Page, SearchField, Select } from "../components/controls.tsx";
import { Empty, Loaded } from "../components/states.tsx";
import { connection, type ParametersOf } from "../connection/connection.ts";
import { type Loading, useDebounced } from "../connection/use-operation.ts";
import { plural, timeOfDay } from "../format.ts";
import { Link, objectPath, useParameter, useScope } from "../shell/place.tsx";

export function LogsPage(): ReactNode {
  const { namespace } = useScope();
  return (
    <Page title="Logs" note={namespace && `All pods of ${namespace}, including deleted ones`}>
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
  const logs = useLogs({ ...scope, target, container, search: settled });
  return (
    <>
      <div className="tools">
        <span className="muted grow">
          {logs.result && `${plural(logs.result.length, "line")}${scope.at === undefined ? ", following" : ""}`}
        </span>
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
        {(lines) =>
          lines.length === 0 ? (
            <div className="card">
              <Empty icon="logs" title={settled === "" ? "No log lines" : "No line matches"} />
            </div>
          ) : (
            <Lines
              lines={lines}
              search={settled}
              namespace={target?.namespace ?? scope.namespace}
              hasPods={target?.resource !== "pods"}
            />
          )
        }
      </Loaded>
    </>
  );
}

function useLogs(parameters: ParametersOf<"logs">): Loading<readonly LogLine[]> {
  const key = JSON.stringify(parameters);
  const [state, setState] = useState<Omit<Loading<readonly LogLine[]>, "isStale"> & { readonly key: string }>({
    key,
    result: undefined,
    failure: undefined,
  });
  useEffect(
    () =>
      connection.start("logs", JSON.parse(key) as typeof parameters, {
        onResult: ({ lines, isFirst }) =>
          setState(({ result = [] }) => ({
            key,
            failure: undefined,
            result: isFirst ? lines : [...result, ...lines].slice(-logLinesMax),
          })),
        onFailure: (failure) =>
          setState((last) => ({ key, failure, result: last.key === key ? last.result : undefined })),
      }).cancel,
    [key],
  );
  return { ...state, isStale: state.key !== key };
}

type LinesProps = {
  readonly lines: readonly LogLine[];
  readonly search: string;
  readonly namespace: string;
  readonly hasPods: boolean;
};

function Lines({ lines, search, namespace, hasPods }: LinesProps): ReactNode {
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
              <span className="log-text">{highlighted(text, search)}</span>
            </div>
          );
        })}
      </div>
    </div>
  );
}

const colorCodes = new RegExp(`${String.fromCharCode(27)}\\[[\\d;]*m`, "g");

function highlighted(line: string, search: string): ReactNode {
  const text = line.replaceAll(colorCodes, "");
  if (search === "") return text;
  const pattern = new RegExp(`(${search.replaceAll(/[\\.+*?()|[\]{}^$]/g, "\\$&")})`, "i");
  return text.split(pattern).map((part, index) => (index % 2 === 1 ? <mark key={index}>{part}</mark> : part));
}
