// The cards of root causes, each with its evidence, what it breaks and the change behind it.
import type { ReactNode } from "react";
import type { Diagnosis, Problem } from "../../src/views/diagnosis.ts";
import { UndoButton } from "../actions/action-provider.tsx";
import { capitalized, plural } from "../format.ts";
import { useTravel } from "../shell/place.tsx";
import { Icon } from "./icon.tsx";
import { Age, Facts, HealthIcon, ObjectLink, targetOf } from "./labels.tsx";
import { Notice } from "./states.tsx";
import { attributionsOf, AttributionText } from "./verdict.tsx";

const suspectsShown = 3;
const objectsShown = 6;

/** The list is left out if there is no problem. */
export function ProblemList({ diagnosis: { problems, moreProblems } }: { readonly diagnosis: Diagnosis }): ReactNode {
  if (problems.length === 0) return null;
  return (
    <>
      <ul className="problems" aria-label="Problems">
        {problems.map((problem) => (
          <ProblemCard key={problem.id} problem={problem} />
        ))}
      </ul>
      {moreProblems > 0 && (
        <Notice tone="pending">
          {plural(moreProblems, "more problem")} not shown. Choose a namespace to see more.
        </Notice>
      )}
    </>
  );
}

function ProblemCard({ problem }: { readonly problem: Problem }): ReactNode {
  const { title, severity, isInferred, owner, alike, sinceMs, history, remedy } = problem;
  const travel = useTravel();
  return (
    <li className="card problem">
      <HealthIcon health={severity === "latent" ? "pending" : "failed"} />
      <div className="stack tight">
        <h3>{title}</h3>
        <p className="chips">
          {[owner, ...alike].slice(0, objectsShown).map((ref) => (
            <ObjectLink key={JSON.stringify(ref)} target={targetOf(ref)} hasNamespace />
          ))}
          {alike.length >= objectsShown && <span>and {alike.length + 1 - objectsShown} more</span>}
          {severity === "latent" && <span>no harm yet</span>}
          {problem.isChronic && <span>chronic</span>}
          {isInferred && <span>inferred</span>}
        </p>
        <Facts entries={factsOf(problem)} />
      </div>
      <span className="muted numeric">
        {sinceMs !== undefined && "for "}
        <Age ms={sinceMs} />
      </span>
      {(history === undefined ? [] : attributionsOf(history)).slice(0, suspectsShown).map((attribution, index) => (
        <div key={attribution.change.revision} className="cause">
          <AttributionText attribution={attribution} />
          {index === 0 && (
            <button type="button" onClick={() => travel(attribution.change.revision - 1)}>
              <Icon name="clock" /> View before
            </button>
          )}
          {index === 0 && remedy && <UndoButton request={remedy} isPrimary={history?.change !== undefined} />}
        </div>
      ))}
    </li>
  );
}

function factsOf({
  quotes,
  symptom,
  breaks,
  moreBroken,
  owner,
  history,
  next,
  advice,
}: Problem): readonly [string, ReactNode][] {
  const sentence = ({ id, ref, summary }: Problem["breaks"][number]): ReactNode => (
    <p key={id}>
      <ObjectLink target={targetOf(ref)} hasNamespace={ref.namespace !== owner.namespace} /> {summary}
    </p>
  );
  const facts = quotes.map(({ label, text }): [string, ReactNode] => [
    capitalized(label),
    label === "field" || label === "log" ? <code key={label}>{text}</code> : text,
  ]);
  if (symptom !== undefined) facts.push(["Symptom", sentence(symptom)]);
  const more = moreBroken > 0 && <p key="more">and {moreBroken} more</p>;
  if (breaks.length > 0) facts.push(["Breaks", [...breaks.map(sentence), more]]);
  if (history?.unseen !== undefined)
    facts.push(["History", `Changes before ${new Date(history.unseen.untilMs).toLocaleString()} were not seen.`]);
  if (advice !== undefined) facts.push(["Advice", advice]);
  return [...facts, ["Next", <code key="next">{next}</code>]];
}
