// The address of a page. It holds everything that a colleague needs to see the same: the revision, namespace and filters.
import { type ComponentProps, createContext, type ReactNode, use } from "react";
import { Link as RouterLink, useLocation, useSearchParams } from "wouter";
import type { KindInfo, Target } from "../../src/cluster/kinds.ts";
import type { Scope } from "../../src/operation.ts";
import type { Session } from "../../src/views/session.ts";

export const SessionContext = createContext<Session | undefined>(undefined);

/** The time that the page shows, from which ages count. */
export const ViewedTimeContext = createContext(0);

export function useKind(id: string): KindInfo | undefined {
  return use(SessionContext)?.kinds.find((kind) => kind.id === id);
}

/** One parameter of the address. Setting it to `fallback` removes it. */
export function useParameter(
  name: string,
  fallback = "",
): readonly [string, (value: string, options?: { isNewEntry: boolean }) => void] {
  const [parameters, setParameters] = useSearchParams();
  const set = (value: string, options?: { isNewEntry: boolean }): void => {
    const next = new URLSearchParams(location.search);
    if (value === fallback) next.delete(name);
    else next.set(name, value);
    setParameters(next, { replace: options?.isNewEntry !== true });
  };
  return [parameters.get(name) ?? fallback, set];
}

export function useNamespace(): ReturnType<typeof useParameter> {
  return useParameter("namespace", use(SessionContext)?.namespace);
}

export function useScope(): Scope {
  const [at] = useParameter("at");
  return { at: /^\d+$/.test(at) ? Number(at) : undefined, namespace: useNamespace()[0] };
}

/** Moves to a revision, or with undefined to the present. */
export function useTravel(): (revision: number | undefined) => void {
  const [at, setAt] = useParameter("at");
  return (revision) => setAt(String(revision ?? ""), { isNewEntry: at === "" || revision === undefined });
}

/** The address of another page at the same revision and in the same namespace. */
function useAddress(): (path: string) => string {
  const [parameters] = useSearchParams();
  const kept = new URLSearchParams(
    [...parameters].filter(([name]) => name === "at" || name === "namespace"),
  ).toString();
  return (path) => (kept === "" ? path : `${path}${path.includes("?") ? "&" : "?"}${kept}`);
}

export function useGoTo(): (path: string) => void {
  const [[, navigate], address] = [useLocation(), useAddress()];
  return (path) => navigate(address(path));
}

export function Link({
  to,
  ...rest
}: { readonly to: string } & Pick<
  ComponentProps<"a">,
  "className" | "children" | "title" | "aria-current" | "tabIndex"
>): ReactNode {
  return (
    <RouterLink href={useAddress()(to)} asChild>
      <a {...rest} />
    </RouterLink>
  );
}

export function listPath(resource: string): string {
  return `/objects/${encodeURIComponent(resource)}`;
}

/** A dash stands for the namespace of a cluster-scoped object. */
export function objectPath({ resource, namespace, name }: Target, tab = ""): string {
  return [listPath(resource), ...[namespace || "-", name, ...(tab === "" ? [] : [tab])].map(encodeURIComponent)].join(
    "/",
  );
}
