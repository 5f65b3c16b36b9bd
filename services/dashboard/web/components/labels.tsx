// Small pieces of text that appear everywhere: a state, a link to an object, an age.
import { type ReactNode, use } from "react";
import type { ObjectRef } from "@keelson/history";
import type { Health } from "../../src/cluster/health.ts";
import type { Target } from "../../src/cluster/kinds.ts";
import { duration } from "../format.ts";
import { Link, objectPath, useKind, ViewedTimeContext } from "../shell/place.tsx";
import { Icon } from "./icon.tsx";

export const healthNames: Readonly<Record<Health, string>> = {
  failed: "failing",
  pending: "not ready",
  ok: "healthy",
  done: "inactive",
  none: "",
};

/** Each state has its own shape, so colour is never the only sign. */
export function HealthIcon({ health }: { readonly health: Health }): ReactNode {
  return (
    <span
      className={`health tone-${health}`}
      {...(health !== "none" && { role: "img", "aria-label": healthNames[health] })}
    >
      <Icon name={health} />
    </span>
  );
}

export function Badge({ health, children }: { readonly health: Health; readonly children: ReactNode }): ReactNode {
  return (
    <span className={`badge tone-${health}`}>
      <Icon name={health} /> {children}
    </span>
  );
}

export function targetOf({ group, resource, namespace, name }: ObjectRef): Target {
  return { resource: group === "" ? resource : `${resource}.${group}`, namespace, name };
}

export function ObjectLink({
  target,
  hasNamespace,
}: {
  readonly target: Target;
  readonly hasNamespace?: boolean;
}): ReactNode {
  const kind = useKind(target.resource)?.kind.toLowerCase() ?? target.resource;
  return (
    <Link
      to={objectPath(target)}
      className="object-link"
      title={[target.namespace, target.name].filter(Boolean).join("/")}
    >
      <span className="muted">{kind}/</span>
      {target.name}
      {hasNamespace && target.namespace !== "" && <span className="muted"> in {target.namespace}</span>}
    </Link>
  );
}

/** Counts from the viewed time. */
export function Age({ ms, suffix = "" }: { readonly ms: number | undefined; readonly suffix?: string }): ReactNode {
  const viewedMs = use(ViewedTimeContext);
  if (!ms) return null;
  return (
    <time dateTime={new Date(ms).toISOString()} title={new Date(ms).toLocaleString()}>
      {duration(viewedMs - ms)}
      {suffix}
    </time>
  );
}

export function Facts({ entries }: { readonly entries: readonly (readonly [string, ReactNode])[] }): ReactNode {
  return (
    <dl className="facts">
      {entries.map(([name, value], index) => (
        <div key={index}>
          <dt>{name}</dt>
          <dd>{value}</dd>
        </div>
      ))}
    </dl>
  );
}

export function Section({ title, children }: { readonly title: string; readonly children: ReactNode }): ReactNode {
  return (
    <section className="card">
      <h2>{title}</h2>
      {children}
    </section>
  );
}

export function SimpleTable({
  columns,
  rows,
}: {
  readonly columns: readonly string[];
  readonly rows: readonly (readonly ReactNode[])[];
}): ReactNode {
  return (
    <table className="simple-table" data-wide={columns.length > 2}>
      <thead>
        <tr>
          {columns.map((column) => (
            <th key={column}>{column}</th>
          ))}
        </tr>
      </thead>
      <tbody>
        {rows.map((cells, row) => (
          <tr key={row}>
            {cells.map((cell, column) => (
              <td key={column} data-label={columns[column]}>
                {cell}
              </td>
            ))}
          </tr>
        ))}
      </tbody>
    </table>
  );
}
