// The first page: what is wrong and which change caused it, the state of each kind, and the latest changes.
import { type ReactNode, use } from "react";
import type { Diagnosis } from "../../src/views/diagnosis.ts";
import type { Overview, Tally } from "../../src/views/problems.ts";
import { ClusterProblems } from "../components/cluster-problems.tsx";
import { Page } from "../components/controls.tsx";
import { healthNames } from "../components/labels.tsx";
import { ProblemList } from "../components/problems.tsx";
import { Empty, Loaded, useIsOutdated } from "../components/states.tsx";
import { useOperation } from "../connection/use-operation.ts";
import { number } from "../format.ts";
import { titleOf } from "../shell/navigation.tsx";
import { Link, listPath, SessionContext, useKind, useScope } from "../shell/place.tsx";
import { ChangeFeed } from "./changes.tsx";

const alwaysCounted = ["nodes", "deployments.apps", "pods"];
const caveatsShown = 6;

export function OverviewPage(): ReactNode {
  const scope = useScope();
  const hasHistory = use(SessionContext)?.hasHistory === true;
  return (
    <Page title="Overview" note={scope.namespace || "All namespaces"}>
      {scope.at === undefined && <ClusterProblems />}
      <Loaded from={useOperation("problems", scope)}>{(overview) => <Health overview={overview} />}</Loaded>
      <div className="section-heading">
        <h2>Latest changes</h2>
        {hasHistory && <Link to="/changes">All changes</Link>}
      </div>
      <ChangeFeed pageSize={12} isShort />
    </Page>
  );
}

function Health({ overview: { diagnosis, tallies } }: { readonly overview: Overview }): ReactNode {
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
      </div>
      {diagnosis === undefined ? (
        <div className="card">
          <Empty icon="pending" title="Still reading the cluster…" />
        </div>
      ) : (
        <Findings diagnosis={diagnosis} />
      )}
    </>
  );
}

/** Only a diagnosis that could check everything is shown as an all-clear. */
function Findings({ diagnosis }: { readonly diagnosis: Diagnosis }): ReactNode {
  const { health, checkedText, underway, over, unknownTexts } = diagnosis;
  const caveats = [
    ...underway.map((text) => `Under way: ${text}.`),
    ...unknownTexts.map((text) => `Not known: ${text}.`),
    ...over.map((text) => `Over: ${text}.`),
  ];
  return (
    <>
      <ProblemList diagnosis={diagnosis} />
      {health === "problems" ? (
        <p className="muted">{checkedText}</p>
      ) : (
        <div className="card">
          <Empty
            icon={health === "healthy" ? "ok" : "pending"}
            title={health === "healthy" ? "Nothing is wrong" : "No problem found, but not everything is known"}
          >
            {checkedText}
          </Empty>
        </div>
      )}
      {caveats.slice(0, caveatsShown).map((text) => (
        <p key={text} className="muted">
          {text}
        </p>
      ))}
      {caveats.length > caveatsShown && (
        <p className="muted">
          <code>keelson why --all</code> lists {caveats.length - caveatsShown} more.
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
  const isOutdated = useIsOutdated();
  return (
    <Link to={listPath(resource)} className="card tally">
      <span className="muted ellipsis">{kind && titleOf(kind)}</span>
      <span className="tally-count">{isOutdated ? "–" : number(parts.reduce((sum, { count }) => sum + count, 0))}</span>
      <span className="meter" aria-hidden>
        {parts.toReversed().map(({ health, count }) => (
          <span key={health} className={`tone-${health}`} style={{ flexGrow: count }} />
        ))}
      </span>
      <span
        className={worst?.health === "failed" || worst?.health === "pending" ? `tone-${worst.health} toned` : "muted"}
      >
        {isOutdated
          ? "not known"
          : worst === undefined
            ? "none"
            : `${parts.length === 1 && worst.health === "ok" ? "all" : number(worst.count)} ${healthNames[worst.health]}`}
      </span>
    </Link>
  );
}
