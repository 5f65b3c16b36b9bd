// The sections of a summary that depend on the object's kind.
import type { ReactNode } from "react";
import type { Cell, Detail } from "../../src/describe/detail.ts";
import { Facts, ObjectLink, Section, SimpleTable } from "../components/labels.tsx";
import { number } from "../format.ts";

export function DetailSection({ detail }: { readonly detail: Detail }): ReactNode {
  return (
    <Section title={detail.title}>
      <Contents detail={detail} />
      {detail.omitted > 0 && <p className="muted">And {number(detail.omitted)} more.</p>}
    </Section>
  );
}

function Contents({ detail }: { readonly detail: Detail }): ReactNode {
  if (detail.type === "table")
    return <SimpleTable columns={detail.columns} rows={detail.rows.map((row) => row.map(nodeOf))} />;
  if (detail.type === "facts") return <Facts entries={detail.facts.map(([name, value]) => [name, nodeOf(value)])} />;
  return detail.files.map(([name, text]) => (
    <div key={name} className="file">
      <h3>{name}</h3>
      <pre role="group" aria-label={name} tabIndex={0}>
        {text === "" ? <span className="muted">(empty)</span> : text}
      </pre>
    </div>
  ));
}

function nodeOf(cell: Cell): ReactNode {
  return typeof cell === "string" ? cell : <ObjectLink target={cell} />;
}
