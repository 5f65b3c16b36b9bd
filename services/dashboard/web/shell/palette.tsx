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

const searchedKinds = ["deployments.apps", "statefulsets.apps", "services", "pods", "nodes"];
const objectsPerKind = 4;

export function Palette({ onClose }: { readonly onClose: () => void }): ReactNode {
  const { kinds = [], namespaces = [] } = use(SessionContext) ?? {};
  const [goTo, travel, [, setNamespace]] = [useGoTo(), useTravel(), useNamespace()];
  const [[input, setInput], [problem, setProblem]] = [useState(""), useState("")];
  const search = input.trim().toLowerCase();
  const settled = useDebounced(search, 150);
  const matching = (choices: readonly Choice[]): readonly Choice[] => {
    const rank = ({ label, hint }: Choice): number =>
      hint.split(/[ ,]+/).includes(search) ? 0 : label.toLowerCase().startsWith(search) ? 1 : 2;
    return choices
      .filter(({ label, hint }) => `${label} ${hint}`.toLowerCase().includes(search))
      .sort((a, b) => rank(a) - rank(b));
  };
  const run = (choose: Choice["choose"]): void =>
    void Promise.resolve(choose()).then(onClose, (error: Error) => setProblem(error.message));
  const when = input.trim().replace(/^@/, "");
  const moment = {
    label: `Go back to ${when}`,
    hint: "revision, time, time ago or tag",
    choose: () => connection.call("revisionAt", { when: withLocalZone(when) }).then(travel),
  };
  const groups: Readonly<Record<string, readonly Choice[]>> = {
    Time: /^(?:#?\d|@.)/.test(search) ? [moment] : [],
    Pages: matching(pages.map(({ path, title }) => ({ label: title, hint: "", choose: () => goTo(path) }))),
    Kinds: matching(
      kinds.map((kind) => ({
        label: titleOf(kind),
        hint: [...kind.shortNames, kind.group].filter(Boolean).join(", "),
        choose: () => goTo(listPath(kind.id)),
      })),
    ),
    Namespaces: matching(namespaces.map((name) => ({ label: name, hint: "", choose: () => setNamespace(name) }))).slice(
      0,
      20,
    ),
  };
  return (
    <Dialog title="Go to" className="palette" isTitleHidden onClose={onClose}>
      <Command label="Go to" shouldFilter={false} loop>
        <Command.Input
          value={input}
          onValueChange={setInput}
          placeholder="A page, kind, object or namespace, or a time such as 10m"
        />
        {problem !== "" && <p role="alert">{problem}</p>}
        <Command.List>
          <Command.Empty>Nothing matches.</Command.Empty>
          {Object.entries(groups).map(([heading, choices]) => (
            <Choices key={heading} heading={heading} choices={choices} run={run} />
          ))}
          {settled.length > 1 &&
            searchedKinds.map((id) => <FoundObjects key={id} resource={id} search={settled} run={run} />)}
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
        <Command.Item key={`${label} ${hint}`} value={`${heading} ${label} ${hint}`} onSelect={() => run(choose)}>
          {label} <span className="muted">{hint}</span>
        </Command.Item>
      ))}
    </Command.Group>
  );
}

function FoundObjects({ resource, search, run }: Runner & Record<"resource" | "search", string>): ReactNode {
  const goTo = useGoTo();
  const { result } = useOperation("list", { ...useScope(), resource, filter: search, health: "", sort: "" });
  const choices = (result?.rows ?? [])
    .filter(({ name }) => name.includes(search))
    .slice(0, objectsPerKind)
    .map(({ namespace, name }) => ({
      label: name,
      hint: namespace,
      choose: () => goTo(objectPath({ resource, namespace, name })),
    }));
  return <Choices heading={resource.split(".")[0] ?? ""} choices={choices} run={run} />;
}

const shortcuts = [
  ["Ctrl K or :", "Go to a page, kind, object, namespace or time"],
  ["1 to 5", "Overview, changes, timeline, logs, control plane"],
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
