// The first tab of an object: what it waits for, its containers, conditions, fields and Events.
import type { ReactNode } from "react";
import type { Target } from "../../src/cluster/kinds.ts";
import type { Summary } from "../../src/views/object.ts";
import { Age, Badge, Facts, Section, SimpleTable } from "../components/labels.tsx";
import { ProblemList } from "../components/problems.tsx";
import { Notice, NotKnown } from "../components/states.tsx";
import { useOperation } from "../connection/use-operation.ts";
import { capitalized } from "../format.ts";
import { useScope } from "../shell/place.tsx";
import { DetailSection } from "./details.tsx";

export function SummaryTab({ target, summary }: { readonly target: Target; readonly summary: Summary }): ReactNode {
  const parameters = { at: useScope().at, target };
  const question = summary.gone === undefined ? { ...parameters, namespace: target.namespace } : undefined;
  const { result: overview, failure: problemsFailure } = useOperation("problems", question);
  const diagnosis = overview?.diagnosis;
  const { result: events = [], failure: eventsFailure } = useOperation("events", parameters);
  const { containers, conditions, details, labels, annotations } = summary;
  const isPod = target.resource === "pods";
  return (
    <>
      {question && <NotKnown what="Its problems" failure={problemsFailure} />}
      {question && diagnosis && <ProblemList diagnosis={diagnosis} />}
      {question &&
        diagnosis?.states.map((state) => (
          <Notice key={state} tone="none">
            {state}
          </Notice>
        ))}
      {containers.length > 0 && (
        <Section title="Containers">
          <SimpleTable
            columns={["Name", "Image", ...(isPod ? ["State", "Restarts"] : []), "Requests", "Limits"]}
            rows={containers.map(({ name, image, state, restarts, requests, limits }) => [
              name,
              <code key="image">{image}</code>,
              ...(isPod ? [capitalized(state), restarts] : []),
              requests || "–",
              limits || "–",
            ])}
          />
        </Section>
      )}
      {conditions.length > 0 && (
        <Section title="Conditions">
          <SimpleTable
            columns={["Type", "Status", "Reason", "Message", "For"]}
            rows={conditions.map(({ type, status, reason, message, sinceMs }) => [
              type,
              status,
              reason,
              message,
              <Age key="age" ms={sinceMs} />,
            ])}
          />
        </Section>
      )}
      {details
        .filter(({ type }) => type !== "facts")
        .map((detail) => (
          <DetailSection key={detail.title} detail={detail} />
        ))}
      <NotKnown what="Its Events" failure={eventsFailure} />
      {events.length > 0 && (
        <Section title="Events">
          <SimpleTable
            columns={["Reason", "Message", "Count", "Last"]}
            rows={events.map(({ type, reason, message, count, atMs }) => [
              <Badge key="reason" health={type === "Warning" ? "failed" : "done"}>
                {reason}
              </Badge>,
              message,
              count,
              <Age key="age" ms={atMs} suffix=" ago" />,
            ])}
          />
        </Section>
      )}
      <div className="masonry">
        {details
          .filter(({ type }) => type === "facts")
          .map((detail) => (
            <DetailSection key={detail.title} detail={detail} />
          ))}
        <Section title="Labels">
          {labels.length === 0 ? <p className="muted">None</p> : <Facts entries={labels} />}
        </Section>
        {annotations.length > 0 && (
          <Section title="Annotations">
            <Facts entries={annotations} />
          </Section>
        )}
      </div>
    </>
  );
}
