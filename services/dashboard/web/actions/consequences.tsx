// What a simulation says will follow from an action. The action does not wait for it.
import type { ReactNode } from "react";
import type { Report } from "@keelson/plan/report";
import { type Section, sectionsOf, verdictText } from "@keelson/plan/sections";
import type { Order } from "../../src/actions/actions.ts";
import { ObjectLink } from "../components/labels.tsx";
import { Notice } from "../components/states.tsx";
import { useOperation } from "../connection/use-operation.ts";

const rowsMax = 20;

export function Consequences({ request, previewId }: Pick<Order, "request" | "previewId">): ReactNode {
  const { result, failure, isStale } = useOperation("consequences", { request, previewId });
  return (
    <section className="consequences" aria-label="Consequences">
      <h3>What will happen</h3>
      {failure !== undefined ? (
        <Notice tone="pending">There is no simulation: {failure.message}</Notice>
      ) : result === undefined || isStale ? (
        <p className="muted" role="status">
          Simulating on a copy of the cluster…
        </p>
      ) : (
        <Findings report={result} />
      )}
    </section>
  );
}

function Findings({ report }: { readonly report: Report }): ReactNode {
  // The dialog lists the action's own writes and deletions already.
  const sections = sectionsOf(report).filter(({ title }) => title !== "Objects");
  const notSimulated = report.notSimulated.filter(({ topic, isUnknown }) => topic !== "incomplete" && !isUnknown);
  return (
    <>
      <p>{verdictText(report)}</p>
      {sections.map((section) =>
        section.isHarmful ? (
          <Notice key={section.title} tone="failed">
            <Rows section={section} />
          </Notice>
        ) : (
          <Rows key={section.title} section={section} />
        ),
      )}
      {notSimulated.length > 0 && (
        <details open={notSimulated.some(({ topic }) => topic !== "containers" && topic !== "drain")}>
          <summary>Not simulated</summary>
          {notSimulated.map(({ message }) => (
            <p key={message} className="muted">
              {message}
            </p>
          ))}
        </details>
      )}
    </>
  );
}

function Rows({ section: { title, rows } }: { readonly section: Section }): ReactNode {
  return (
    <div>
      <strong>{title}</strong>
      {rows.slice(0, rowsMax).map(({ object, text }, index) => (
        <p key={index}>
          {object && <ObjectLink target={object} hasNamespace />}
          {object ? `: ${text}` : text}
        </p>
      ))}
      {rows.length > rowsMax && <p className="muted">and {rows.length - rowsMax} more</p>}
    </div>
  );
}
