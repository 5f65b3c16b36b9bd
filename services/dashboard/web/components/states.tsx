// What a view shows when it has no content: loading, empty, failed; and notices above content.
import { Component, type ReactNode } from "react";
import type { Failure } from "../../src/protocol.ts";
import type { Loading } from "../connection/use-operation.ts";
import { capitalized } from "../format.ts";
import { Icon, type IconName } from "./icon.tsx";

type Children = { readonly children?: ReactNode };

export function Empty({
  icon,
  title,
  children,
}: Children & { readonly icon: IconName; readonly title: string }): ReactNode {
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

const failureTitles: Readonly<Record<number, readonly [IconName, string]>> = {
  403: ["lock", "You do not have permission to see this"],
  404: ["search", "Not found"],
  410: ["clock", "The history does not go back that far"],
};

function Failed({ failure }: { readonly failure: Failure }): ReactNode {
  const [icon, title] = failureTitles[failure.status] ?? ["failed", "This could not be loaded"];
  return (
    <Empty icon={icon} title={title}>
      {capitalized(failure.message)}
    </Empty>
  );
}

export function Placeholder(): ReactNode {
  return <div className="placeholder" role="status" aria-label="Loading" />;
}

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
  return (
    <div className="loaded" aria-busy={isStale}>
      {warning !== undefined && <Notice tone="pending">{capitalized(warning)}</Notice>}
      {failure !== undefined && <Notice tone="pending">This may be out of date: {failure.message}</Notice>}
      {children(result)}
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
