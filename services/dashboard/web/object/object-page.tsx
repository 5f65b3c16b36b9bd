// The page of one object of any kind: its heading, its actions and its tabs.
import { lazy, type ReactNode, Suspense, use } from "react";
import type { Target } from "../../src/cluster/kinds.ts";
import type { ActionName, Gone, Summary } from "../../src/views/object.ts";
import { useAction } from "../actions/action-provider.tsx";
import { ChangeSentence, RevisionLink } from "../components/change.tsx";
import { Page } from "../components/controls.tsx";
import { Age, Badge } from "../components/labels.tsx";
import { Empty, Loaded, Notice, Placeholder } from "../components/states.tsx";
import { useOperation } from "../connection/use-operation.ts";
import { capitalized } from "../format.ts";
import { ChangeFeed } from "../pages/changes.tsx";
import { Logs } from "../pages/logs.tsx";
import { Timeline } from "../pages/timeline.tsx";
import { Link, listPath, objectPath, SessionContext, useGoTo, useScope } from "../shell/place.tsx";
import { Blame } from "./blame.tsx";
import { useDraftSlot } from "./drafts.ts";
import { Causes, Relatives } from "./relations.tsx";
import { SummaryTab } from "./summary.tsx";

const Editor = lazy(async () => ({ default: (await import("./editor.tsx")).Editor }));
const Terminal = lazy(async () => ({ default: (await import("./terminal.tsx")).Terminal }));
const Charts = lazy(async () => ({ default: (await import("./charts.tsx")).Charts }));

type Props = { readonly target: Target; readonly tab: string };

export function ObjectPage({ target, tab }: Props): ReactNode {
  const object = useOperation("object", { at: useScope().at, target });
  const [start, goTo] = [useAction(), useGoTo()];
  const summary = object.result;
  const hasDraft = useDraftSlot(target).read() !== undefined;
  const hasHistory = use(SessionContext)?.hasHistory === true;
  const act = (name: ActionName): void => {
    if (name === "edit") goTo(objectPath(target, "edit"));
    else if (name === "scale") start({ name, target, replicas: summary?.replicas });
    else if (name === "restart") start({ name, target, time: new Date().toISOString() });
    else start({ name, target });
  };
  const note = summary && (
    <>
      {summary.state.health !== "none" && !object.failure && (
        <Badge health={summary.state.health}>{summary.state.label}</Badge>
      )}
      <span>
        <Link to={listPath(target.resource)}>{summary.kind}</Link>
        {target.namespace && ` in ${target.namespace}`}, created <Age ms={summary.createdMs} suffix=" ago" />
      </span>
    </>
  );
  const tools = summary?.actions.map((name) => (
    <button key={name} type="button" className={name === "delete" ? "tone-failed toned" : ""} onClick={() => act(name)}>
      {capitalized(name)}
    </button>
  ));
  return (
    <Page title={target.name} note={note} tools={tools}>
      <Loaded from={object}>
        {(loaded) => (
          <>
            {loaded.gone && <GoneNotice gone={loaded.gone} />}
            {hasDraft && tab !== "edit" && (
              <Notice tone="pending">
                You have changes to it that are not applied.{" "}
                <Link to={objectPath(target, "edit")}>Continue editing</Link>
              </Notice>
            )}
            <nav className="tabs" aria-label="Views of the object">
              {tabsOf(target, loaded, hasHistory).map(([id, title]) => (
                <Link
                  key={id}
                  to={objectPath(target, id)}
                  aria-current={id === (tab === "edit" ? "yaml" : tab) ? "page" : undefined}
                >
                  {title}
                </Link>
              ))}
            </nav>
            <Suspense fallback={<Placeholder />}>
              {tab === "edit" && (hasDraft || loaded.actions.includes("edit")) ? (
                <Editor target={target} />
              ) : (
                <Tab target={target} tab={tab} summary={loaded} />
              )}
            </Suspense>
          </>
        )}
      </Loaded>
    </Page>
  );
}

function GoneNotice({ gone: { deletion, isLastVersion } }: { readonly gone: Gone }): ReactNode {
  return (
    <Notice tone="none">
      {isLastVersion
        ? "This is its last version."
        : "This is the last version that was seen. It was deleted while the recording did not follow, and may have changed before."}{" "}
      {deletion && (
        <>
          <ChangeSentence change={deletion} /> <Age ms={deletion.atMs} suffix=" ago" />{" "}
          <RevisionLink revision={deletion.revision} />
        </>
      )}
    </Notice>
  );
}

function tabsOf(
  { resource }: Target,
  { containers, mayExec }: Summary,
  hasHistory: boolean,
): readonly (readonly [string, string])[] {
  const hasPods = containers.length > 0;
  const all = [
    ["", "Summary", true],
    ["yaml", hasHistory ? "YAML and blame" : "YAML", true],
    ["versions", "Versions", hasHistory],
    ["causes", "Causes", hasHistory],
    ["relatives", "Relatives", true],
    ["timeline", "Timeline", hasHistory],
    ["logs", "Logs", hasPods],
    ["charts", "Charts", hasHistory && (hasPods || resource === "nodes")],
    ["terminal", "Terminal", mayExec],
  ] as const;
  return all.filter(([, , isShown]) => isShown).map(([id, title]) => [id, title]);
}

function Tab({ target, tab, summary }: Props & { readonly summary: Summary }): ReactNode {
  const containers = summary.containers.map(({ name }) => name);
  switch (tab) {
    case "yaml":
    case "edit":
      return <Blame target={target} />;
    case "versions":
      return <ChangeFeed target={target} />;
    case "causes":
      return <Causes target={target} />;
    case "relatives":
      return <Relatives target={target} />;
    case "timeline":
      return <Timeline target={target} />;
    case "logs":
      return <Logs target={target} containers={containers} />;
    case "charts":
      return <Charts target={target} />;
    case "terminal":
      return summary.mayExec ? (
        <Terminal target={target} containers={containers} defaultContainer={summary.defaultContainer} />
      ) : (
        <Empty icon="lock" title="A terminal needs a running pod, in the present, and permission to exec" />
      );
    default:
      return <SummaryTab target={target} summary={summary} />;
  }
}
