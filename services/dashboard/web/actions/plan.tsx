// A preview: the writes, what goes with them, what is lost, and the same command line. While it runs, how far it is.
import type { ReactNode } from "react";
import type { Preview } from "../../src/actions/actions.ts";
import { Patch } from "../components/change.tsx";
import { Icon } from "../components/icon.tsx";
import { ObjectLink } from "../components/labels.tsx";
import { Notice } from "../components/states.tsx";
import { capitalized } from "../format.ts";

/** `completed` are the indexes of the steps that have taken effect. */
export function Plan({
  preview: { steps, dependents, notes, conflicts, destroys, command },
  completed = [],
}: {
  readonly preview: Preview;
  readonly completed?: readonly number[] | undefined;
}): ReactNode {
  const done = new Set(completed);
  return (
    <>
      {steps.length === 0 && <p className="muted">There is nothing to change.</p>}
      <Losses title="This destroys data" losses={destroys} />
      <Losses title="This needs your consent" losses={conflicts} />
      <ul className="plan" aria-label="Steps" tabIndex={0}>
        {steps.map(({ verb, target, patch, why }, index) => (
          <li key={index} data-completed={done.has(index)}>
            <span className={`verb verb-${verb}`}>{verb}</span> <ObjectLink target={target} hasNamespace />{" "}
            {done.has(index) && (
              <span className="health tone-ok" role="img" aria-label="done">
                <Icon name="ok" />
              </span>
            )}
            {why !== undefined && <p className="muted">{capitalized(why)}</p>}
            {verb === "update" && <Patch lines={patch} />}
          </li>
        ))}
        {dependents.map((target) => (
          <li key={JSON.stringify(target)}>
            <span className="verb">with it</span> <ObjectLink target={target} hasNamespace />
          </li>
        ))}
      </ul>
      {notes.map((note) => (
        <Notice key={note} tone="pending">
          {note}
        </Notice>
      ))}
      <code className="command">{command}</code>
    </>
  );
}

function Losses({ title, losses }: { readonly title: string; readonly losses: readonly string[] }): ReactNode {
  if (losses.length === 0) return null;
  return (
    <Notice tone="failed">
      <strong>{title}</strong>
      {losses.map((loss, index) => (
        <p key={index}>{loss}</p>
      ))}
    </Notice>
  );
}
