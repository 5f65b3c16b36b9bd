// The objects of one kind, with the columns that the API server prints. Only the visible rows exist in the browser.
import { useVirtualizer } from "@tanstack/react-virtual";
import { type ReactNode, useEffect, useRef, useState } from "react";
import type { Health } from "../../src/cluster/health.ts";
import type { ListPage as Rows, ListRow, Window } from "../../src/views/list.ts";
import { Checkbox, Page, SearchField } from "../components/controls.tsx";
import { Age, HealthIcon, healthNames } from "../components/labels.tsx";
import { Empty, Loaded, Placeholder } from "../components/states.tsx";
import { useDebounced, useOperation } from "../connection/use-operation.ts";
import { number } from "../format.ts";
import { titleOf } from "../shell/navigation.tsx";
import { Link, objectPath, useGoTo, useKind, useParameter, useScope } from "../shell/place.tsx";
import { useKeys } from "../shell/use-keys.ts";

const rowHeight = 36;
/** The window of rows moves in steps of this many, with one step to spare on each side. */
const windowStep = 20;

export function ListPage({ resource }: { readonly resource: string }): ReactNode {
  const [scope, kind] = [useScope(), useKind(resource)];
  const [[filter, setFilter], [health, setHealth]] = [useParameter("filter"), useParameter("state")];
  const [[sort], [wide, setWide]] = [useParameter("sort"), useParameter("wide")];
  const list = useOperation("list", {
    ...scope,
    resource,
    sort,
    filter: useDebounced(filter, 120),
    health: health as Health,
  });
  const { counts = {}, loaded = 0, total = 0, matching = 0 } = list.result ?? {};
  const title = kind === undefined ? resource : titleOf(kind);
  const count = matching === loaded ? number(total) : `${number(matching)} of ${number(total)}`;
  const tools = (
    <>
      {(["failed", "pending"] as const)
        .filter((state) => counts[state] !== undefined || state === health)
        .map((state) => (
          <button
            key={state}
            type="button"
            aria-pressed={state === health}
            onClick={() => setHealth(state === health ? "" : state)}
          >
            <HealthIcon health={state} /> {number(counts[state] ?? 0)} <span aria-hidden>{healthNames[state]}</span>
          </button>
        ))}
      <Checkbox label="All columns" value={wide !== ""} onChange={(isOn) => setWide(isOn ? "true" : "")} />
      <SearchField label="Filter" value={filter} onChange={setFilter} />
    </>
  );
  return (
    <Page
      title={title}
      note={
        list.result &&
        !list.failure &&
        `${count}${loaded < total ? `, ${Math.floor((100 * loaded) / total)} % loaded` : ""}`
      }
      tools={tools}
    >
      <Loaded from={list}>
        {(page) =>
          page.matching === 0 && page.loaded < page.total ? (
            <Placeholder />
          ) : page.matching > 0 ? (
            <Grid
              resource={resource}
              page={page}
              hasNamespace={kind?.isNamespaced === true && scope.namespace === ""}
              isWide={wide !== ""}
              onWindow={list.send}
            />
          ) : (
            <div className="card">
              <Empty
                icon="search"
                title={
                  total === 0
                    ? `No ${title}${scope.namespace && kind?.isNamespaced ? ` in ${scope.namespace}` : ""}`
                    : "Nothing matches"
                }
              >
                {total > 0 &&
                  "The filter takes words, and label selectors such as app=web,tier!=cache. A minus before a word excludes it."}
              </Empty>
            </div>
          )
        }
      </Loaded>
    </Page>
  );
}

type GridProps = {
  readonly resource: string;
  readonly page: Rows;
  readonly hasNamespace: boolean;
  readonly isWide: boolean;
  readonly onWindow: (window: Window) => void;
};

function Grid({ resource, page, hasNamespace, isWide, onWindow }: GridProps): ReactNode {
  const [[sort, setSort], goTo] = [useParameter("sort"), useGoTo()];
  const [cursor, setCursor] = useState(-1);
  const scroller = useRef<HTMLDivElement>(null);
  const virtual = useVirtualizer({
    count: page.matching,
    getScrollElement: () => scroller.current,
    estimateSize: () => rowHeight,
    overscan: 4,
    scrollPaddingEnd: rowHeight,
  });
  const items = virtual.getVirtualItems();
  const offset = Math.max(0, Math.floor((items[0]?.index ?? 0) / windowStep) - 1) * windowStep;
  const count = (Math.ceil((items.at(-1)?.index ?? 0) / windowStep) + 1) * windowStep - offset;
  useEffect(() => onWindow({ offset, count: Math.max(count, 3 * windowStep) }), [onWindow, offset, count]);
  const move = (by: number): void => {
    const next = Math.max(0, Math.min(page.matching - 1, cursor + by));
    setCursor(next);
    virtual.scrollToIndex(next);
  };
  const open = (row = page.rows[Math.max(0, cursor) - page.offset]): void =>
    row && goTo(objectPath({ ...row, resource }));
  useKeys({ j: () => move(1), k: () => move(-1), Enter: () => open() });

  const shown = page.columns.flatMap(({ name, isWide: isExtra }, index) => {
    const isShown = name !== "Name" && name !== "Created At" && (isWide || !isExtra || name === "Node");
    return isShown && name !== "Age" ? [{ name, index, text: (row: ListRow): string => row.cells[index] ?? "" }] : [];
  });
  const columns = [
    ...(hasNamespace ? [{ name: "Namespace", index: -1, text: (row: ListRow): string => row.namespace }] : []),
    ...shown,
  ];
  // A column only grows, so that scrolling does not move the others back and forth.
  const widths = useRef(new Map<string, number>()).current;
  for (const { name, text } of columns)
    widths.set(
      name,
      Math.min(44, Math.max(widths.get(name) ?? name.length + 2, ...page.rows.map((row) => text(row).length))),
    );
  const gridTemplateColumns = [
    "minmax(32ch, 1fr)",
    ...columns.map(({ name }) => `${(widths.get(name) ?? 0) + 4}ch`),
    "11ch",
  ].join(" ");

  return (
    <div
      ref={scroller}
      className="card grid"
      role="table"
      aria-label={resource}
      aria-rowcount={page.matching + 1}
      tabIndex={0}
    >
      <div className="grid-row grid-head" role="row" aria-rowindex={1} style={{ gridTemplateColumns }}>
        {["Name", ...columns.map(({ name }) => name), "Age"].map((name) => (
          <span
            key={name}
            role="columnheader"
            aria-sort={sort === name ? "ascending" : sort === `-${name}` ? "descending" : undefined}
          >
            <button type="button" onClick={() => setSort(sort === name ? `-${name}` : sort === `-${name}` ? "" : name)}>
              {name}
            </button>
          </span>
        ))}
      </div>
      <div role="rowgroup" className="grid-body" style={{ height: virtual.getTotalSize() }}>
        {items.map(({ index, start }) => {
          const row = page.rows[index - page.offset];
          const style = { gridTemplateColumns, transform: `translateY(${start}px)` };
          if (row === undefined) return <div key={index} className="grid-row pending-row" style={style} aria-hidden />;
          return (
            <div
              key={index}
              className="grid-row"
              role="row"
              aria-rowindex={index + 2}
              data-cursor={index === cursor}
              style={style}
            >
              <span role="cell" className="name-cell">
                {row.health !== "none" && <HealthIcon health={row.health} />}
                <Link to={objectPath({ ...row, resource })} className="ellipsis">
                  {row.name}
                </Link>
              </span>
              {columns.map(({ name, index: column, text }) => (
                <span
                  key={name}
                  role="cell"
                  title={text(row)}
                  className={
                    text(row) === "<none>"
                      ? "muted"
                      : name === "Status" && row.health === "failed"
                        ? "tone-failed toned"
                        : ""
                  }
                >
                  {row.sinceMs?.[column] ? <Age ms={row.sinceMs[column]} /> : text(row) === "<none>" ? "–" : text(row)}
                </span>
              ))}
              <span role="cell" className="muted">
                <Age ms={row.createdMs} />
              </span>
            </div>
          );
        })}
      </div>
    </div>
  );
}
