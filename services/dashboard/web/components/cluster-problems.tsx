// The cards of the cluster's own problems, as `keelson status` lists them. They are shown without a quorum too.
import type { ReactNode } from "react";
import { useOperation } from "../connection/use-operation.ts";
import { capitalized } from "../format.ts";
import { Age, HealthIcon } from "./labels.tsx";
import { Notice, NotKnown } from "./states.tsx";

/** Shows nothing while there is no problem, and for a cluster that has no such list. */
export function ClusterProblems(): ReactNode {
  const { result, failure } = useOperation("clusterProblems", {});
  if (failure !== undefined) return <NotKnown what="The cluster's own problems" failure={failure} />;
  if (result === undefined || result === null) return null;
  return (
    <>
      {result.problems.length > 0 && (
        <ul className="problems" aria-label="Machines and control plane">
          {result.problems.map(({ id, severity, message, remedy, startMs }) => (
            <li key={id} className="card problem">
              <HealthIcon health={severity === "critical" ? "failed" : "pending"} />
              <div className="stack tight">
                <h3>{capitalized(message)}</h3>
                <Remedy text={remedy} />
              </div>
              <span className="muted numeric">
                for <Age ms={startMs} />
              </span>
            </li>
          ))}
        </ul>
      )}
      {result.unknown.map((text) => (
        <Notice key={text} tone="pending">
          Not known: {text}.
        </Notice>
      ))}
    </>
  );
}

/** An indented line is a command. */
export function Remedy({ text }: { readonly text: string }): ReactNode {
  return text
    .split("\n")
    .map((line, index) => <p key={index}>{line.startsWith(" ") ? <code>{line.trim()}</code> : line}</p>);
}
