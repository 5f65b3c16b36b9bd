// The feed of changes: one entry for each command, which opens to its patch and its effects.
import { type ReactNode, useState } from "react";
import type { GitOpsOrigin } from "@keelson/history";
import type { Target } from "../../src/cluster/kinds.ts";
import type { ChangeDetail, Entry } from "../../src/views/changes.ts";
import { UndoButton, useAction } from "../actions/action-provider.tsx";
import { ChangeSentence, Patch, RevisionLink, Waterfall } from "../components/change.tsx";
import { Checkbox, Page, SearchField } from "../components/controls.tsx";
import { Icon } from "../components/icon.tsx";
import { Age, Facts, ObjectLink, targetOf } from "../components/labels.tsx";
import { Empty, Loaded } from "../components/states.tsx";
import { useDebounced, useOperation } from "../connection/use-operation.ts";
import { plural, timeOfDay } from "../format.ts";
import { useParameter, useScope, useTravel } from "../shell/place.tsx";

export function ChangesPage(): ReactNode {
  const [[by, setBy], [all, setAll]] = [useParameter("by"), useParameter("all")];
  const tools = (
    <>
      <Checkbox
        label="Include controllers and status"
        value={all !== ""}
        onChange={(isOn) => setAll(isOn ? "true" : "")}
      />
      <SearchField label="User name" value={by} onChange={setBy} />
    </>
  );
  return (
    <Page title="Changes" note="Who changed what, and what followed" tools={tools}>
      <ChangeFeed by={useDebounced(by.trim(), 300)} isAll={all !== ""} />
    </Page>
  );
}

type FeedProps = {
  readonly target?: Target;
  readonly by?: string;
  readonly isAll?: boolean;
  readonly pageSize?: number;
  readonly isShort?: boolean;
};

export function ChangeFeed({ target, by = "", isAll = false, pageSize = 100, isShort }: FeedProps): ReactNode {
  const [limit, setLimit] = useState(pageSize);
  return (
    <Loaded from={useOperation("changes", { ...useScope(), target, by, isAll, limit })}>
      {({ entries, hasMore, isComplete }) =>
        entries.length === 0 ? (
          <div className="card">
            <Empty icon="commit" title={isComplete ? "No changes" : "No changes found"}>
              {!isComplete
                ? "This covers only the latest part of the history, or only what you may read."
                : by === ""
                  ? "Nobody changed anything here within the kept history."
                  : `The kept history has no change by ${by}. Enter the whole user name.`}
            </Empty>
          </div>
        ) : (
          <>
            <ol className="card feed" aria-label="Changes">
              {entries.map((entry) => (
                <FeedEntry key={`${entry.first.revision} ${entry.first.object}`} entry={entry} target={target} />
              ))}
            </ol>
            {hasMore && !isShort && (
              <button type="button" className="more" onClick={() => setLimit(limit + pageSize)}>
                Show earlier changes
              </button>
            )}
          </>
        )
      }
    </Loaded>
  );
}

function FeedEntry({
  entry: { first, last, count, isPartial, mayUndo },
  target,
}: {
  readonly entry: Entry;
  readonly target: Target | undefined;
}): ReactNode {
  const [isOpen, setOpen] = useState(false);
  const start = useAction();
  const { revision } = first;
  return (
    <li>
      <div className="feed-line">
        <button
          type="button"
          className="quiet"
          aria-expanded={isOpen}
          aria-label={`Details of revision ${revision}`}
          onClick={() => setOpen(!isOpen)}
        >
          <Icon name="chevron" />
        </button>
        <span className="grow ellipsis" title={first.did}>
          <ChangeSentence change={first} hasNamespace={target === undefined} />{" "}
          {first.because && <q>{first.because}</q>}
        </span>
        {count > 1 && (
          <span className="muted numeric count">
            {isPartial && "at least "}
            {plural(count, "change")}
          </span>
        )}
        {first.command && <code className="muted optional">{first.command}</code>}
        <RevisionLink revision={revision} />
        <span className="muted numeric age">
          <Age ms={first.atMs} suffix=" ago" />
        </span>
      </div>
      {isOpen && (
        <div className="feed-detail">
          <Detail revision={revision}>
            {target && mayUndo && first.type !== "delete" && (
              <button type="button" onClick={() => start({ name: "restore", target, to: last.revision })}>
                Restore this version
              </button>
            )}
          </Detail>
        </div>
      )}
    </li>
  );
}

export function ChangePage({ revision }: { readonly revision: number }): ReactNode {
  return (
    <Page title={`Revision ${revision}`}>
      <div className="card padded">
        <Detail revision={revision} hasFacts />
      </div>
    </Page>
  );
}

function Detail({
  revision,
  hasFacts,
  children,
}: {
  readonly revision: number;
  readonly hasFacts?: boolean;
  readonly children?: ReactNode;
}): ReactNode {
  const travel = useTravel();
  return (
    <Loaded from={useOperation("change", { at: useScope().at, revision })}>
      {(detail) => (
        <>
          {hasFacts && <ChangeFacts detail={detail} />}
          {detail.change.gitOps && <OriginFacts origin={detail.change.gitOps} />}
          <div className="tools start">
            <button type="button" onClick={() => travel(revision - 1)}>
              <Icon name="clock" /> View before
            </button>
            {detail.mayUndo && <UndoButton request={{ name: "undo", revision }} />}
            {children}
          </div>
          <Patch lines={detail.patch} />
          <Relations detail={detail} />
        </>
      )}
    </Loaded>
  );
}

function ChangeFacts({ detail: { change } }: { readonly detail: ChangeDetail }): ReactNode {
  const entries = [
    ["Change", <ChangeSentence key="change" change={change} hasNamespace />],
    ["Time", change.atMs && timeOfDay(change.atMs, { isPrecise: true })],
    ["Author", change.authorFrom === undefined ? change.user : change.who],
    ["Impersonated by", change.impersonator],
    ["Command", change.command],
    ["Reason", change.because],
  ] as const;
  return <Facts entries={entries.filter(([, value]) => value)} />;
}

function OriginFacts({ origin }: { readonly origin: GitOpsOrigin }): ReactNode {
  const { application, revision, commit, isReapplied, repository, path, startedBy, parent } = origin;
  const entries = [
    ["Application", <ObjectLink key="application" target={targetOf(application)} hasNamespace />],
    [commit === undefined ? "Version" : "Commit", revision && `${revision}${isReapplied ? " (applied before)" : ""}`],
    ["Source", [repository, path].filter(Boolean).join(" ")],
    ["Synced by", startedBy],
    ["Set by", parent && <OriginFacts key="parent" origin={parent} />],
  ] as const;
  return <Facts entries={entries.filter(([, value]) => value)} />;
}

function Relations({
  detail: { change, causes, effects, sameCommand, isTruncated },
}: {
  readonly detail: ChangeDetail;
}): ReactNode {
  return (
    <>
      {causes.length + effects.length > 0 && (
        <div className="stack tight">
          <p className="caption">{causes.length === 0 ? "What followed" : "Causes and effects"}</p>
          <Waterfall steps={[...causes, change, ...effects]} focus={change.revision} />
          {isTruncated && <p className="muted">Later effects are left out.</p>}
        </div>
      )}
      {sameCommand.length > 0 && <SameCommand changes={sameCommand} />}
    </>
  );
}

const sameCommandShown = 10;

/** The history API lists at most 1,000 of them. */
function SameCommand({ changes }: { readonly changes: ChangeDetail["sameCommand"] }): ReactNode {
  const [isWhole, setWhole] = useState(changes.length <= sameCommandShown);
  return (
    <div className="stack tight">
      <p className="caption">The same command</p>
      <Waterfall steps={isWhole ? changes : changes.slice(0, sameCommandShown)} />
      {!isWhole && (
        <button type="button" className="more" onClick={() => setWhole(true)}>
          Show more of them
        </button>
      )}
    </div>
  );
}
