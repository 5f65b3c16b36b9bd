// What a view shows when it has no content: loading, empty, failed; and notices above content.
import { Component, createContext, type ReactNode, use } from "react";
import type { Failure, FailureReason } from "../../src/protocol.ts";
import type { Loading } from "../connection/use-operation.ts";
import { capitalized } from "../format.ts";
import { Icon, type IconName } from "./icon.tsx";

type Children = { readonly children?: ReactNode };

type StatementProps = Children & { readonly icon: IconName; readonly title: string };

const OutdatedContext = createContext(false);

/** True below a `Loaded` whose result is no longer current. Nothing there may be shown as an all-clear. */
export function useIsOutdated(): boolean {
  return use(OutdatedContext);
}

/** Says that there is nothing, or nothing wrong. Of a result that is no longer current, it says "Not known" instead. */
export function Empty(props: StatementProps): ReactNode {
  return useIsOutdated() ? <Statement icon="offline" title="Not known" /> : <Statement {...props} />;
}

function Statement({ icon, title, children }: StatementProps): ReactNode {
  return (
    <div className="empty" role="status">
      <Icon name={icon} />
      <p className="empty-title">{title}</p>
      {children && <p className="muted">{children}</p>}
    </div>
  );
}

type NoticeProps = Children & {
  readonly tone: "failed" | "pending" | "past" | "none";
  readonly icon?: IconName;
  readonly isBanner?: boolean;
};

export function Notice({
  tone,
  icon = tone === "failed" || tone === "pending" ? "failed" : "clock",
  isBanner,
  children,
}: NoticeProps): ReactNode {
  return (
    <div className={`notice tone-${tone}${isBanner ? " banner" : ""}`} role={tone === "failed" ? "alert" : "status"}>
      <Icon name={icon} />
      <div>{children}</div>
    </div>
  );
}

const failureTitles: Readonly<Partial<Record<FailureReason | number, readonly [IconName, string]>>> = {
  disconnected: ["offline", "Not known"],
  "cluster-down": ["offline", "Not known"],
  "recorder-down": ["offline", "Not known"],
  "no-history": ["clock", "This cluster keeps no history"],
  "not-saved": ["search", "Not available here"],
  403: ["lock", "You do not have permission to see this"],
  404: ["search", "Not found"],
  410: ["clock", "The history does not go back that far"],
};

function Failed({ failure }: { readonly failure: Failure }): ReactNode {
  const [icon, title] = failureTitles[failure.reason ?? failure.status] ?? ["failed", "This could not be loaded"];
  return (
    <Statement icon={icon} title={title}>
      {capitalized(failure.message)}
    </Statement>
  );
}

/** For a part of a page that is left out when it is empty, so that a failure does not pass for that. */
export function NotKnown({
  what,
  failure,
}: {
  readonly what: string;
  readonly failure: Failure | undefined;
}): ReactNode {
  if (useIsOutdated() || failure === undefined) return null;
  return (
    <Notice tone="pending">
      {what} are not known: {failure.message}
    </Notice>
  );
}

export function Placeholder(): ReactNode {
  return <div className="placeholder" role="status" aria-label="Loading" />;
}

/** Shows the result of a view, and says so if there is none or if it is no longer current. */
export function Loaded<Result>({
  from,
  children,
}: {
  readonly from: Loading<Result>;
  readonly children: (result: Result) => ReactNode;
}): ReactNode {
  const { result, failure, isStale } = from;
  if (result === undefined) return failure === undefined ? <Placeholder /> : <Failed failure={failure} />;
  // An answer of the history has one if versions are withheld from the user.
  const warning = (result as { readonly warning?: string } | null)?.warning;
  // The frame has a banner for these.
  const isAnnounced = failure?.reason !== undefined;
  return (
    <div className="loaded" aria-busy={isStale} data-outdated={failure !== undefined}>
      {warning !== undefined && <Notice tone="pending">{capitalized(warning)}</Notice>}
      {failure !== undefined && !isAnnounced && (
        <Notice tone="pending">This may be out of date: {failure.message}</Notice>
      )}
      <OutdatedContext value={failure !== undefined}>{children(result)}</OutdatedContext>
    </div>
  );
}

/** Keeps the frame usable when a page fails, as when a script cannot be loaded after an upgrade. */
export class ErrorBoundary extends Component<Children, { readonly error?: Error }> {
  override state: { readonly error?: Error } = {};

  static getDerivedStateFromError(error: Error): { readonly error: Error } {
    return { error };
  }

  override render(): ReactNode {
    const { error } = this.state;
    return error ? (
      <Failed failure={{ status: 0, message: `${error.message}. Reload the page.` }} />
    ) : (
      this.props.children
    );
  }
}
