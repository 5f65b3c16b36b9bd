// Two tabs of an object: the changes that led to it, and the objects around it.
import type { ReactNode } from "react";
import type { Target } from "../../src/cluster/kinds.ts";
import type { Relative } from "../../src/views/relatives.ts";
import { Waterfall } from "../components/change.tsx";
import { HealthIcon, ObjectLink, Section } from "../components/labels.tsx";
import { Empty, Loaded, Notice } from "../components/states.tsx";
import { useOperation } from "../connection/use-operation.ts";
import { useScope } from "../shell/place.tsx";

export function Causes({ target }: { readonly target: Target }): ReactNode {
  return (
    <Loaded from={useOperation("causes", { at: useScope().at, target })}>
      {({ steps, isTruncated }) => (
        <div className="card padded">
          {steps.length === 0 ? (
            <Empty icon="clock" title="It has not changed within the kept history" />
          ) : (
            <Waterfall steps={steps} />
          )}
          {isTruncated && <p className="muted">Later effects are left out.</p>}
        </div>
      )}
    </Loaded>
  );
}

export function Relatives({ target }: { readonly target: Target }): ReactNode {
  const list = (relatives: readonly Relative[]): ReactNode => (
    <ul className="tree">
      {relatives.map(({ target: other, health, depth }) => (
        <li
          key={JSON.stringify(other)}
          data-owned={depth > 0}
          aria-current={(other.resource === target.resource && other.name === target.name) || undefined}
          style={{ marginLeft: 22 * depth }}
        >
          <HealthIcon health={health} />{" "}
          <ObjectLink target={other} hasNamespace={other.namespace !== target.namespace} />
        </li>
      ))}
    </ul>
  );
  return (
    <Loaded from={useOperation("relatives", { at: useScope().at, target })}>
      {({ tree, linked, isTruncated, forbidden }) => (
        <>
          {forbidden.length > 0 && (
            <Notice tone="pending">You may not list {forbidden.join(", ")}, so those are missing.</Notice>
          )}
          <div className="columns">
            <Section title="Owners and dependents">{list(tree)}</Section>
            <Section title={target.resource === "nodes" ? "Pods" : "Uses"}>
              {linked.length === 0 ? <Empty icon="search" title="None found" /> : list(linked)}
            </Section>
          </div>
          {isTruncated && <p className="muted">Only the first ones are listed.</p>}
        </>
      )}
    </Loaded>
  );
}
