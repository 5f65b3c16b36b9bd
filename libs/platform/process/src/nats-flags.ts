// The flags with which a program reaches NATS, and those that every user of the event log has.

/** Where NATS is, and the files with which to verify it and log in. */
export type NatsAccess = {
  /** Each is `[nats://|tls://][USER:PASSWORD@|TOKEN@]HOST[:PORT]`. */
  readonly servers: readonly string[];
  readonly caFile: string | undefined;
  readonly seedFile: string | undefined;
  readonly credentialsFile?: string | undefined;
  readonly certFile?: string | undefined;
  readonly keyFile?: string | undefined;
};

export type EventLogAccess = NatsAccess & {
  /** The first token of every subject, which is also appended to the stream's name. */
  readonly prefix?: string | undefined;
};

const fileHelp = {
  "ca-file": "CA that the NATS servers' certificates are verified against",
  "nkey-seed-file": "NKEY seed of the NATS user",
  "creds-file": "NATS credentials file (.creds), with the user's JWT and seed",
  "cert-file": "client certificate for the NATS servers",
  "key-file": "key of the client certificate for the NATS servers",
} as const;

type FileFlagName<Group extends string> = `${Group}-${keyof typeof fileHelp}`;
type TextFlag = { readonly kind: "string"; readonly default: undefined; readonly help: string };
type AccessValues<Group extends string> = Readonly<
  Record<FileFlagName<Group>, string | undefined> & Record<`${Group}-servers`, readonly string[]>
>;

/** `--GROUP-ca-file` and the flags for credentials. The caller declares `--GROUP-servers`. */
export function natsAccessFlags<Group extends string>(group: Group): Record<FileFlagName<Group>, TextFlag> {
  const flags = Object.entries(fileHelp).map(([name, help]) => [`${group}-${name}`, textFlag(help)]);
  return Object.fromEntries(flags) as Record<FileFlagName<Group>, TextFlag>;
}

/** Reads the values of `natsAccessFlags(group)` and of `--GROUP-servers`. */
export function natsAccessOf<Group extends string>(group: Group, values: NoInfer<AccessValues<Group>>): NatsAccess {
  const files: Readonly<Record<FileFlagName<Group>, string | undefined>> = values;
  const lists: Readonly<Record<`${Group}-servers`, readonly string[]>> = values;
  return {
    servers: lists[`${group}-servers`],
    caFile: files[`${group}-ca-file`],
    seedFile: files[`${group}-nkey-seed-file`],
    credentialsFile: files[`${group}-creds-file`],
    certFile: files[`${group}-cert-file`],
    keyFile: files[`${group}-key-file`],
  };
}

/** The flags `--event-log-*`. `serversHelp` says what the program does with the servers. */
export function eventLogFlags(serversHelp: string) {
  return {
    "event-log-servers": { kind: "list", default: [], help: serversHelp },
    "event-log-prefix": textFlag("name that gives this control plane its own subjects and stream on a shared NATS"),
    ...natsAccessFlags("event-log"),
  } as const;
}

/** Reads the values of `eventLogFlags`. */
export function eventLogAccessOf(
  values: AccessValues<"event-log"> & { readonly "event-log-prefix": string | undefined },
): EventLogAccess {
  return { ...natsAccessOf("event-log", values), prefix: values["event-log-prefix"] };
}

function textFlag(help: string): TextFlag {
  return { kind: "string", default: undefined, help };
}
