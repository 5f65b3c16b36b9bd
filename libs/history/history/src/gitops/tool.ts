// What the history needs to know about a GitOps controller. Its applications are custom resources: Flux's
// Kustomizations and HelmReleases, and Argo CD's Applications.
import type { JsonObject } from "@keelson/api";
import type { ObjectRef, ResourceRef } from "@keelson/findings/object-ref";
import type { Found, LoadedChange, Reader } from "../reader.ts";

/** What a controller applies from. Each field is absent unless it is certain. */
export type GitOpsSource = {
  /** As the controller names it: `main@sha1:…`, a commit, or a chart's version. */
  readonly revision?: string | undefined;
  readonly commit?: string | undefined;
  /** A URL without credentials. */
  readonly repository?: string | undefined;
  readonly path?: string | undefined;
};

export type GitOpsApplication = GitOpsSource & {
  readonly tool: "flux" | "argocd";
  readonly application: ObjectRef;
};

/** The application for which a controller made a change, and what it was applying at that moment. */
export type GitOpsOrigin = GitOpsApplication & {
  /** That revision had been applied before: the controller corrected drift, or the application's settings changed. */
  readonly isReapplied: boolean;
  /** Who asked for the sync, as the application records it. */
  readonly startedBy?: string | undefined;
  /** The origin of the change to the application itself that was being rolled out, as for a HelmRelease's values. */
  readonly parent?: GitOpsOrigin | undefined;
};

/** An entry of an inventory. */
export type Listed = {
  readonly group: string;
  readonly kind: string;
  readonly namespace: string;
  readonly name: string;
};

/** A change that an application's controller made, and the application's versions around it. */
export type Write = {
  readonly reader: Reader;
  readonly change: LoadedChange;
  /** The changed object. */
  readonly target: Found;
  /** As it was at the change. */
  readonly application: Found;
  /** The application's next changes by the controller, oldest first. */
  readonly later: () => AsyncIterable<LoadedChange>;
};

export type Applying = GitOpsSource & {
  readonly isReapplied?: boolean;
  readonly startedBy?: string | undefined;
  /** It rolls out a new version of the application's own spec. */
  readonly isNewSpec?: boolean;
};

export type GitOpsTool = {
  readonly tool: GitOpsApplication["tool"];
  readonly resource: ResourceRef;
  /** The applications that an object's labels or annotations point to. Any editor can set them, so this proves nothing. */
  readonly candidates: (target: Found, controllerNamespaces: readonly string[]) => readonly ObjectRef[];
  /** True for a change of an application that only its controller makes. */
  readonly isReport: (change: LoadedChange) => boolean;
  /** Undefined if the change was not made for this application after all. */
  readonly applying: (write: Write) => Promise<Applying | undefined>;
  /** What the application last applied. */
  readonly source: (reader: Reader, application: Found) => Promise<GitOpsSource>;
  readonly inventory: (application: JsonObject) => readonly Listed[];
};

export function isCommit(text: string): boolean {
  return /^(?:[0-9a-f]{40}|[0-9a-f]{64})$/.test(text);
}

export function withoutCredentials(url: string): string | undefined {
  return url.replace(/^(https?:\/\/)[^/]*@/i, "$1").replace(/^(\w+:\/\/[^/:@]*):[^/]*@/, "$1@") || undefined;
}
