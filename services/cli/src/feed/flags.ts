// The flags that `keelson feed` and `keelson relay` share: which feed to read, and which stream holds it.
import { AppError } from "@keelson/base";
import type { FeedSelection } from "@keelson/change-feed/events";
import { type FlagSources, type FlagSpec, type FlagValues, natsAccessFlags, parseFlags } from "@keelson/process";
import { rejectEmptyFlags } from "../arguments.ts";

export const textFlag = (help: string) => ({ kind: "string", default: undefined, help }) as const;
const listFlag = (help: string) => ({ kind: "list", default: [], help }) as const;

export const selectionFlags = {
  kinds: listFlag("the kinds to follow; by default *, which is all except Leases and Events"),
  namespaces: listFlag("the namespaces to follow; by default all"),
  selector: textFlag("follow only objects with these labels (-l); one that loses them is reported as deleted"),
  "show-secrets": { kind: "bool", default: false, help: "include the values of Secrets" },
} as const satisfies FlagSpec;

export const apiSourceFlags = {
  "data-dir": textFlag("use the admin kubeconfig of this data directory"),
  kubeconfig: textFlag("kubeconfig file; by default kubectl's, and if kubectl has none, the default data directory's"),
  context: textFlag("the kubeconfig's context to use"),
  as: textFlag("impersonate this user"),
  recording: textFlag("follow a recording of keelson record: its directory, or the URL at which it is shared"),
  "recording-ca-file": textFlag("file with the CA of a shared recording"),
} as const satisfies FlagSpec;

export const storeSourceFlags = {
  endpoints: listFlag("follow a standalone store at these client URLs"),
  prefixes: listFlag("with --endpoints: the key prefixes to follow; by default all keys"),
  cacert: textFlag("with --endpoints: CA of the store (PEM)"),
  cert: textFlag("with --endpoints: client certificate (PEM)"),
  key: textFlag("with --endpoints: key of the client certificate (PEM)"),
  user: textFlag("with --endpoints: name:password of a user with the root role"),
} as const satisfies FlagSpec;

export const sourceFlags = { ...selectionFlags, ...apiSourceFlags, ...storeSourceFlags } as const;

export const streamFlags = {
  "nats-servers": listFlag("the NATS servers with the stream, as nats://[USER:PASSWORD@]HOST:PORT or tls://…"),
  ...natsAccessFlags("nats"),
  stream: { kind: "string", default: "KEELSON", help: "the name of the JetStream stream" },
} as const satisfies FlagSpec;

export type Parsed<Spec extends FlagSpec> = { readonly values: FlagValues<Spec>; readonly given: ReadonlySet<string> };

export function selectionOf(values: FlagValues<typeof selectionFlags>): FeedSelection {
  const { kinds, namespaces, selector } = values;
  return { kinds, namespaces, labelSelector: selector, showSecrets: values["show-secrets"] };
}

/** Parses a command line that has no arguments. Throws AppError `cli.usage`. */
export function parseOnlyFlags<const Spec extends FlagSpec>(flags: Spec, sources: FlagSources): Parsed<Spec> {
  const parsed = parseFlags(flags, sources);
  if (!parsed.ok) throw new AppError("cli.usage", parsed.problems.join("; "));
  if (parsed.positional.length > 0) throw new AppError("cli.usage", `unexpected argument: ${parsed.positional[0]}`);
  // A script that has no cursor yet passes an empty one.
  rejectEmptyFlags({ ...parsed, given: new Set([...parsed.given].filter((name) => name !== "cursor")) });
  return parsed;
}

/** Throws AppError `cli.usage` if one of the flags was given. `reason` completes a sentence about it. */
export function rejectFlags(given: ReadonlySet<string>, names: readonly string[], reason: string): void {
  const stray = names.find((name) => given.has(name));
  if (stray !== undefined) throw new AppError("cli.usage", `--${stray} ${reason}`);
}
