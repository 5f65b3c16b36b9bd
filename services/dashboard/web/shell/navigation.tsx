// The side bar, and the number keys that lead to its first pages.
import { type ReactNode, use } from "react";
import { useLocation } from "wouter";
import type { KindInfo } from "../../src/cluster/kinds.ts";
import { Icon, type IconName } from "../components/icon.tsx";
import { Link, listPath, SessionContext, useGoTo } from "./place.tsx";
import { useKeys } from "./use-keys.ts";

export const pages: readonly { readonly path: string; readonly title: string; readonly icon: IconName }[] = [
  { path: "/", title: "Overview", icon: "pulse" },
  { path: "/changes", title: "Changes", icon: "commit" },
  { path: "/timeline", title: "Timeline", icon: "timeline" },
  { path: "/logs", title: "Logs", icon: "logs" },
  { path: "/control-plane", title: "Control plane", icon: "members" },
  { path: "/incidents", title: "Incidents", icon: "clock" },
];

const sections: Readonly<Record<string, readonly string[]>> = {
  Workloads: ["pods", "deployments.apps", "statefulsets.apps", "daemonsets.apps", "jobs.batch", "cronjobs.batch"],
  "Network and data": ["services", "ingresses.networking.k8s.io", "configmaps", "secrets", "persistentvolumeclaims"],
  Cluster: ["nodes", "namespaces"],
};
const customKindsShown = 8;

/** `StatefulSets`: the plural, with the capitals of the kind. */
export function titleOf({ kind, resource }: KindInfo): string {
  return Array.from(resource, (letter, index) => (kind[index]?.toLowerCase() === letter ? kind[index] : letter)).join(
    "",
  );
}

export function Navigation({ onAllKinds }: { readonly onAllKinds: () => void }): ReactNode {
  const [[current], goTo] = [useLocation(), useGoTo()];
  const kinds = use(SessionContext)?.kinds ?? [];
  useKeys(Object.fromEntries(pages.map(({ path }, index) => [String(index + 1), () => goTo(path)])));
  const groups = [
    ...Object.entries(sections).map(
      ([title, ids]) => [title, ids.flatMap((id) => kinds.filter((kind) => kind.id === id))] as const,
    ),
    [
      "Custom resources",
      kinds.filter(({ group }) => group.includes(".") && !group.endsWith(".k8s.io")).slice(0, customKindsShown),
    ] as const,
  ];
  const item = (path: string, content: ReactNode): ReactNode => (
    <Link key={path} to={path} aria-current={current === path || current.startsWith(`${path}/`) ? "page" : undefined}>
      {content}
    </Link>
  );
  return (
    <nav className="navigation" aria-label="Main">
      <Link to="/" className="brand">
        <Icon name="keel" /> Keelson
      </Link>
      {pages.map(({ path, title, icon }) =>
        item(
          path,
          <>
            <Icon name={icon} /> {title}
          </>,
        ),
      )}
      {groups
        .filter(([, members]) => members.length > 0)
        .map(([title, members]) => (
          <div key={title} role="group" aria-label={title}>
            <p aria-hidden>{title}</p>
            {members.map((kind) => item(listPath(kind.id), titleOf(kind)))}
          </div>
        ))}
      <button type="button" className="quiet" onClick={onAllKinds}>
        All kinds…
      </button>
    </nav>
  );
}
