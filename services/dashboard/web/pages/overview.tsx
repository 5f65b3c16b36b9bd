// The first page: what is wrong and which change caused it, the state of each kind, and the latest changes.
import type { ReactNode } from "react";
import type { Overview, Problem, Tally } from "../../src/views/problems.ts";
import { UndoButton } from "../actions/action-provider.tsx";
import { Page } from "../components/controls.tsx";
import { Icon } from "../components/icon.tsx";
import { Age, HealthIcon, healthNames, ObjectLink } from "../components/labels.tsx";
import { Empty, Loaded, Notice } from "../components/states.tsx";
import { attributionsOf, AttributionText } from "../components/verdict.tsx";
import { useOperation } from "../connection/use-operation.ts";
import { capitalized, number, plural } from "../format.ts";
import { titleOf } from "../shell/navigation.tsx";
import { Link, listPath, useKind, useScope, useTravel } from "../shell/place.tsx";
import { ChangeFeed } from "./changes.tsx";

const affectedShown = 6;
const suspectsShown = 3;
/** Their summaries name a container, and need no subject. */
const aboutContainers: ReadonlySet<Problem["reason"]> = new Set([
  "ContainerExited",
  "OutOfMemory",
  "ContainerNotReady",
]);
const alwaysCounted = ["nodes", "deployments.apps", "pods"];

export function OverviewPage(): ReactNode {
  const scope = useScope();
  return (
    <Page title="Overview" note={scope.namespace || "All namespaces"}>
      <Loaded from={useOperation("problems", scope)}>{(overview) => <Health overview={overview} />}</Loaded>
      <div className="section-heading">
        <h2>Latest changes</h2>
        <Link to="/changes">All changes</Link>
      </div>
      <ChangeFeed pageSize={12} isShort />
    </Page>
  );
}

function Health({
  overview: { problems, tallies, unexplained, forbidden, isLoading },
}: {
  readonly overview: Overview;
}): ReactNode {
  return (
    <>
      <div className="tallies">
        {tallies
          .filter(({ resource, counts }) => alwaysCounted.includes(resource) || Object.keys(counts).length > 0)
          .map((tally) => (
            <TallyCard key={tally.resource} tally={tally} />
          ))}
      </div>
      <div className="section-heading">
        <h2>What is wrong</h2>
        {isLoading && <span className="muted">Still reading the cluster…</span>}
      </div>
      {problems.length > 0 ? (
        <ul className="problems" aria-label="Problems">
          {problems.map((problem) => (
            <ProblemCard key={`${problem.change?.revision} ${problem.object}`} problem={problem} />
          ))}
        </ul>
      ) : (
        <div className="card">
          {tallies.length === 0 ? (
            <Empty icon="lock" title="You may not list anything here" />
          ) : isLoading ? (
            <Empty icon="pending" title="Nothing so far" />
          ) : (
            <Empty icon="ok" title="Nothing is wrong" />
          )}
        </div>
      )}
      {unexplained > 0 && (
        <Notice tone="pending">
          {plural(unexplained, "more unhealthy object")} not looked into. Choose a namespace to see more.
        </Notice>
      )}
      {forbidden.length > 0 && (
        <p className="muted">
          Not checked, because you may not list them: {forbidden.map((id) => id.split(".")[0]).join(", ")}.
        </p>
      )}
    </>
  );
}

function TallyCard({ tally: { resource, counts } }: { readonly tally: Tally }): ReactNode {
  const kind = useKind(resource);
  const parts = (["failed", "pending", "ok", "done"] as const).flatMap((health) =>
    counts[health] ? [{ health, count: counts[health] }] : [],
  );
  const [worst] = parts;
  return (
    <Link to={listPath(resource)} className="card tally">
      <span className="muted ellipsis">{kind && titleOf(kind)}</span>
      <span className="tally-count">{number(parts.reduce((sum, { count }) => sum + count, 0))}</span>
      <span className="meter" aria-hidden>
        {parts.toReversed().map(({ health, count }) => (
          <span key={health} className={`tone-${health}`} style={{ flexGrow: count }} />
        ))}
      </span>
      <span
        className={worst?.health === "failed" || worst?.health === "pending" ? `tone-${worst.health} toned` : "muted"}
      >
        {worst === undefined
          ? "none"
          : `${parts.length === 1 && worst.health === "ok" ? "all" : number(worst.count)} ${healthNames[worst.health]}`}
      </span>
    </Link>
  );
}

function ProblemCard({ problem }: { readonly problem: Problem }): ReactNode {
  const { object, reason, summary, detail, sinceMs, mayUndo, affected } = problem;
  const travel = useTravel();
  const pods = affected.reduce((sum, one) => sum + one.pods, 0);
  const subject =
    object.startsWith("pod/") && pods > 1
      ? `Each of ${number(pods)} pods`
      : object.startsWith("pod/")
        ? "A pod"
        : capitalized(object.replace("/", " "));
  return (
    <li className="card problem">
      <HealthIcon health="failed" />
      <div className="stack tight">
        <h3>{aboutContainers.has(reason) ? capitalized(summary) : `${subject} ${summary}`}</h3>
        {detail !== "" && <p className="muted clamped">{detail}</p>}
        <p className="chips">
          {affected.slice(0, affectedShown).map(({ target }) => (
            <ObjectLink key={JSON.stringify(target)} target={target} hasNamespace />
          ))}
          {affected.length > affectedShown && <span>and {affected.length - affectedShown} more</span>}
          {pods > 0 && <span>{plural(pods, "pod")}</span>}
        </p>
      </div>
      <span className="muted numeric">
        for <Age ms={sinceMs} />
      </span>
      {attributionsOf(problem)
        .slice(0, suspectsShown)
        .map((attribution, index) => (
          <div key={attribution.change.revision} className="cause">
            <AttributionText attribution={attribution} />
            {index === 0 && (
              <button type="button" onClick={() => travel(attribution.change.revision - 1)}>
                <Icon name="clock" /> View before
              </button>
            )}
            {index === 0 && mayUndo && (
              <UndoButton revision={attribution.change.revision} isPrimary={problem.change !== undefined} />
            )}
          </div>
        ))}
    </li>
  );
}
