// The command palette, which leads to pages, kinds, objects, namespaces and moments; and the list of shortcuts.
import { Command } from "cmdk";
import { type ReactNode, use, useState } from "react";
import { Dialog } from "../components/dialog.tsx";
import { connection } from "../connection/connection.ts";
import { withLocalZone } from "../format.ts";
import { useDebounced, useOperation } from "../connection/use-operation.ts";
import { pages, titleOf } from "./navigation.tsx";
import { listPath, objectPath, SessionContext, useGoTo, useNamespace, useScope, useTravel } from "./place.tsx";

type Choice = { readonly label: string; readonly hint: string; readonly choose: () => unknown };

/** `names` are those by which it is found exactly. */
type Named = Choice & { readonly names: readonly string[] };

const namespacesShownMax = 20;

export function Palette({ onClose }: { readonly onClose: () => void }): ReactNode {
  const { kinds = [], namespaces = [] } = use(SessionContext) ?? {};
  const [goTo, travel, [, setNamespace]] = [useGoTo(), useTravel(), useNamespace()];
  const [[input, setInput], [problem, setProblem]] = [useState(""), useState("")];
  const search = input.trim().toLowerCase();
  const settled = useDebounced(search, 150);
  const scope = useScope();
  const found = useOperation("search", settled.length > 1 ? { ...scope, text: settled } : undefined);
  const isSearching = search.length > 1 && (settled !== search || found.isStale);
  const run = (choose: Choice["choose"]): void =>
    void Promise.resolve(choose()).then(onClose, (error: Error) => setProblem(error.message));
  const when = input.trim().replace(/^@/, "");
  const moment = {
    label: `Go back to ${when}`,
    hint: "revision, time, time ago or tag",
    choose: () => connection.call("revisionAt", { when: withLocalZone(when) }).then(travel),
  };
  const named: Readonly<Record<string, readonly Named[]>> = {
    Pages: pages.map(({ path, title }) => ({ label: title, hint: "", names: [title], choose: () => goTo(path) })),
    Kinds: kinds.map((kind) => ({
      label: titleOf(kind),
      hint: [...kind.shortNames, kind.group].filter(Boolean).join(", "),
      names: [kind.resource, kind.kind, ...kind.shortNames],
      choose: () => goTo(listPath(kind.id)),
    })),
    Objects: (isSearching || search.length < 2 ? [] : (found.result?.objects ?? [])).map((target) => ({
      label: target.name,
      hint: [kinds.find(({ id }) => id === target.resource)?.kind, target.namespace].filter(Boolean).join(" in "),
      names: [target.name],
      choose: () => goTo(objectPath(target)),
    })),
    Namespaces: namespaces
      .filter((name) => name.includes(search))
      .sort((a, b) => a.length - b.length)
      .slice(0, namespacesShownMax)
      .map((name) => ({ label: name, hint: "Namespace", names: [name], choose: () => setNamespace(name) })),
  };
  const groups = [
    ["Time", /^(?:#?\d|@.)/.test(search) ? [moment] : []] as const,
    ...ranked(named, search, isSearching),
  ];
  const [firstHeading, [firstChoice] = []] = groups.find(([, choices]) => choices.length > 0) ?? [];
  // The best match stays selected as results arrive, until the user moves away from it.
  const best = firstChoice === undefined ? "" : valueOf(firstHeading ?? "", firstChoice);
  const [selection, setSelection] = useState({ best, value: best });
  return (
    <Dialog title="Go to" className="palette" isTitleHidden onClose={onClose}>
      <Command
        label="Go to"
        shouldFilter={false}
        loop
        value={selection.best === best ? selection.value : best}
        onValueChange={(value) => setSelection({ best, value })}
      >
        <Command.Input
          value={input}
          onValueChange={setInput}
          placeholder="A page, kind, object or namespace, or a time such as 10m"
        />
        {problem !== "" && <p role="alert">{problem}</p>}
        <Command.List>
          <Command.Empty>
            {isSearching
              ? "Searching…"
              : found.result?.isComplete === false || found.failure
                ? "Nothing matches among what could be listed."
                : "Nothing matches."}
          </Command.Empty>
          {groups.map(([heading, choices]) => (
            <Choices key={heading} heading={heading} choices={choices} run={run} />
          ))}
        </Command.List>
      </Command>
    </Dialog>
  );
}

type Runner = { readonly run: (choose: Choice["choose"]) => void };

function Choices({
  heading,
  choices,
  run,
}: Runner & { readonly heading: string; readonly choices: readonly Choice[] }): ReactNode {
  if (choices.length === 0) return null;
  return (
    <Command.Group heading={heading}>
      {choices.map(({ label, hint, choose }) => (
        <Command.Item key={`${label} ${hint}`} value={valueOf(heading, { label, hint })} onSelect={() => run(choose)}>
          {label} <span className="muted">{hint}</span>
        </Command.Item>
      ))}
    </Command.Group>
  );
}

function valueOf(heading: string, { label, hint }: Omit<Choice, "choose">): string {
  return `${heading} ${label} ${hint}`.trim();
}

/**
 * Exact names come first, then the beginnings of names, then the rest. The rest waits for the objects, so that Enter
 * does not take a kind that merely contains the name of one.
 */
function ranked(
  groups: Readonly<Record<string, readonly Named[]>>,
  search: string,
  isSearching: boolean,
): readonly (readonly [string, readonly Choice[]])[] {
  const rankOf = ({ label, hint, names }: Named): "exact" | "beginning" | "inner" | "none" => {
    if (names.some((name) => name.toLowerCase() === search)) return "exact";
    if (label.toLowerCase().startsWith(search)) return "beginning";
    return `${label} ${hint}`.toLowerCase().includes(search) ? "inner" : "none";
  };
  const withRank = (rank: string, choices: readonly Named[] = Object.values(groups).flat()): readonly Named[] =>
    choices.filter((choice) => rankOf(choice) === rank);
  return [
    ["Exact matches", withRank("exact")],
    ...Object.entries(groups).map(([heading, choices]) => [heading, withRank("beginning", choices)] as const),
    ["Other matches", isSearching ? [] : withRank("inner")],
  ];
}

const shortcuts = [
  ["Ctrl K or :", "Go to a page, kind, object, namespace or time"],
  [`1 to ${pages.length}`, pages.map(({ title }) => title).join(", ")],
  ["[ and ]", "Step to the previous or next change"],
  ["n", "Return to now"],
  ["/", "Filter the list or the logs"],
  ["j, k and Enter", "Move through a list, and open the row"],
  ["+, - and 0", "Zoom the timeline"],
  ["h and l", "Move the zoomed timeline"],
] as const;

export function Shortcuts({ onClose }: { readonly onClose: () => void }): ReactNode {
  return (
    <Dialog title="Keyboard shortcuts" onClose={onClose}>
      <dl className="facts">
        {shortcuts.map(([keys, effect]) => (
          <div key={keys}>
            <dt>
              <kbd>{keys}</kbd>
            </dt>
            <dd>{effect}</dd>
          </div>
        ))}
      </dl>
    </Dialog>
  );
}
