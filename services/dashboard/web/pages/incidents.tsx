// What has failed: each incident with its times, the workloads that were down, what the cluster did, and what is left to do.
import type { ReactNode } from "react";
import type { Incidents, ShownIncident } from "../../src/views/incidents.ts";
import { Remedy } from "../components/cluster-problems.tsx";
import { Page } from "../components/controls.tsx";
import { Facts, HealthIcon } from "../components/labels.tsx";
import { Empty, Loaded } from "../components/states.tsx";
import { useOperation } from "../connection/use-operation.ts";
import { capitalized, duration, timeOfDay } from "../format.ts";

const spanDays = 7;
const spanMs = spanDays * 86_400_000;

const labels: Readonly<Record<ShownIncident["rows"][number]["label"], string>> = {
  failed: "Failed",
  down: "Down",
  volume: "Volumes",
  did: "The cluster did",
  "to do": "Left to do",
  unknown: "Not known",
};

export function IncidentsPage(): ReactNode {
  return (
    <Page title="Incidents" note={`The last ${spanDays} days`}>
      <Loaded from={useOperation("incidents", { spanMs })}>{(result) => <IncidentList result={result} />}</Loaded>
    </Page>
  );
}

function IncidentList({ result }: { readonly result: Incidents }): ReactNode {
  if (result === null)
    return (
      <Empty icon="clock" title="This cluster keeps no incidents">
        Only a cluster of keelson init or keelson up does.
      </Empty>
    );
  if (result.incidents.length === 0)
    return (
      <Empty icon="ok" title="No incidents">
        The log of problems begins at {timeOfDay(result.knownSinceMs)}.
      </Empty>
    );
  return (
    <ul className="problems" aria-label="Incidents">
      {result.incidents.map((incident) => (
        <IncidentCard key={incident.id} incident={incident} />
      ))}
    </ul>
  );
}

function IncidentCard({ incident }: { readonly incident: ShownIncident }): ReactNode {
  const { title, severity, startMs, endMs, rows } = incident;
  const facts = [...Map.groupBy(rows, ({ label }) => label)].map(([label, own]): [string, ReactNode] => [
    labels[label],
    own.map(({ text, atMs }) => <Remedy key={text} text={atMs === undefined ? text : `${timeOfDay(atMs)} ${text}`} />),
  ]);
  return (
    <li className="card problem">
      <HealthIcon health={endMs !== undefined ? "done" : severity === "critical" ? "failed" : "pending"} />
      <div className="stack tight">
        <h3>{capitalized(title)}</h3>
        <p className="chips">
          <span>
            {timeOfDay(startMs)} to {endMs === undefined ? "now" : timeOfDay(endMs)}
          </span>
        </p>
        <Facts entries={facts} />
      </div>
      <span className="muted numeric">{endMs === undefined ? "ongoing" : duration(endMs - startMs)}</span>
    </li>
  );
}
