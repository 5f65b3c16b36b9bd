// An object's YAML. Beside each line stands the change that last set it, and the value that it had before.
import type { ReactNode } from "react";
import type { Target } from "../../src/cluster/kinds.ts";
import { AppliedRevision, authorOf, RevisionLink } from "../components/change.tsx";
import { Checkbox } from "../components/controls.tsx";
import { Age } from "../components/labels.tsx";
import { Loaded } from "../components/states.tsx";
import { useOperation } from "../connection/use-operation.ts";
import { useParameter, useScope } from "../shell/place.tsx";

export function Blame({ target }: { readonly target: Target }): ReactNode {
  const [status, setStatus] = useParameter("status");
  const blame = useOperation("blame", { at: useScope().at, target, hasStatus: status !== "" });
  return (
    <>
      <div className="tools">
        <Checkbox label="Include status" value={status !== ""} onChange={(isOn) => setStatus(isOn ? "true" : "")} />
      </div>
      <Loaded from={blame}>
        {({ lines, changes, hasBlame }) => {
          const byRevision = new Map(changes.map((change) => [change.revision, change]));
          return (
            <div className="card blame" role="group" aria-label="YAML" tabIndex={0}>
              {lines.map(({ text, revision, before }, index) => {
                const change = byRevision.get(revision ?? 0);
                const isFirst = index === 0 || lines[index - 1]?.revision !== revision;
                const [, key = "", value = text] = /^(\s*(?:- )?[^\s:]+:)((?: .*)?)$/.exec(text) ?? [];
                return (
                  <div
                    key={index}
                    className="blame-line"
                    data-first={isFirst}
                    data-blamed={hasBlame}
                    data-changed={change?.type === "update"}
                  >
                    <span
                      className="blame-author"
                      title={change && [change.did, change.because].filter(Boolean).join(": ")}
                    >
                      {isFirst && change && (
                        <>
                          <RevisionLink revision={change.revision} />
                          <span className="ellipsis grow">{authorOf(change)}</span>
                          <AppliedRevision change={change} />
                          <Age ms={change.atMs} />
                        </>
                      )}
                      {isFirst && !change && hasBlame && "older than the history"}
                    </span>
                    <code>
                      <span className="yaml-key">{key}</span>
                      {value}
                    </code>
                    {before !== undefined && typeof before !== "object" && (
                      <span className="was ellipsis">was {String(before)}</span>
                    )}
                  </div>
                );
              })}
            </div>
          );
        }}
      </Loaded>
    </>
  );
}
