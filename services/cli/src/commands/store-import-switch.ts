// `keelson store import status|switch`: the clients of running imports. Writers are stopped while `switch` starts, so
// this file loads little.
import { createGrpcClient } from "@keelson/adapters/grpc";
import { AppError, formatDuration } from "@keelson/base";
import { type FlagSpec, flagsHelp, type FlagValues, parseFlags } from "@keelson/process";
import { parseStoreUrl } from "@keelson/replication";
import { importClient, type ImportService, type ImportStatus, quietMsDefault } from "@keelson/service-store";
import type { Command } from "../command.ts";
import { readTls, storeTlsFlags } from "../store-access.ts";

const flags = {
  ...storeTlsFlags,
  json: { kind: "bool", default: false, help: "print JSON" },
} as const satisfies FlagSpec;

const switchFlags = {
  ...flags,
  "quiet-period": {
    kind: "duration",
    default: quietMsDefault,
    help: "how long etcd must have taken no write. A shorter one can miss a writer that was not stopped",
  },
} as const satisfies FlagSpec;

type Values = FlagValues<typeof flags>;

const statusTimeoutMs = 30_000;
/** A switch downloads a snapshot if users have changed. */
const switchTimeoutMs = 30 * 60_000;

export const storeImportStatusCommand: Command = {
  name: "store import status",
  summary: "show whether the imports are ready for the switch",
  help: `keelson store import status PEER-URL...: show the state of each member's import. The exit code is 0 if all are ready.\n\n${flagsHelp(flags)}`,
  flags,
  run: async (argv, context) => {
    const { values, urls } = parseArguments(flags, argv);
    const statuses = await Promise.all(
      urls.map((url) => withImport({ url, values, timeoutMs: statusTimeoutMs }, (member) => member.status({}))),
    );
    context.out(`${values.json ? JSON.stringify(statuses) : statuses.map(describeImport).join("\n")}\n`);
    return statuses.every(({ phase }) => phase === "ready") ? 0 : 1;
  },
};

export const storeImportSwitchCommand: Command = {
  name: "store import switch",
  summary: "end the imports of all members, once etcd's writers have stopped",
  help: `keelson store import switch PEER-URL: bring the imports of all members to etcd's revision, copy leases, users and roles,
and complete the comparison. PEER-URL is that of any member. It first waits until etcd has taken no write for the quiet
period. If etcd is still written, it names the keys and fails, and the imports go on.

${flagsHelp(switchFlags)}`,
  flags: switchFlags,
  run: async (argv, context) => {
    const { values, urls } = parseArguments(switchFlags, argv);
    const [url = "", ...others] = urls;
    if (others.length > 0) throw new AppError("cli.usage", "specify one peer URL: that member switches all");
    const quietMs = values["quiet-period"];
    if (quietMs < 0) throw new AppError("cli.usage", "--quiet-period must not be negative");
    const result = await withImport({ url, values, timeoutMs: quietMs + switchTimeoutMs }, async (member) => {
      if (!values.json) context.out(describeWait(await member.quietness({ quietMs }), quietMs));
      return member.switch({ quietMs });
    });
    const { revision, warnings, ...counts } = result;
    for (const warning of warnings) context.problem(`warning: ${warning}`);
    const counted = Object.entries(counts).map(([name, count]) => `${name}: ${count}`);
    const summary = `switched at revision ${revision}, equal to etcd (${counted.join(", ")})`;
    context.out(`${values.json ? JSON.stringify(result) : summary}\n`);
    return 0;
  },
};

export function describeImport({ name, phase, revision, keys }: ImportStatus): string {
  const descriptions = {
    loading: "loading a snapshot of etcd",
    comparing: `following etcd and comparing ${keys} keys, at revision ${revision}`,
    ready: `ready for the switch, with ${keys} keys at revision ${revision}`,
    switched: `switched at revision ${revision}; the data directory is complete`,
  };
  return `${name}: ${descriptions[phase]}`;
}

function describeWait({ keys, waitMs }: Awaited<ReturnType<ImportService["quietness"]>>, quietMs: number): string {
  if (waitMs === 0) return "";
  const period = formatDuration(quietMs);
  const written = keys === "" ? "" : `written in the last ${period}: ${keys}\n`;
  return `${written}waiting ${Math.ceil(waitMs / 1000)}s, until etcd has taken no write for ${period}\n`;
}

function parseArguments<Spec extends FlagSpec>(
  spec: Spec,
  argv: readonly string[],
): { readonly values: FlagValues<Spec>; readonly urls: readonly string[] } {
  const parsed = parseFlags(spec, { argv, env: {} });
  if (!parsed.ok) throw new AppError("cli.usage", parsed.problems.join("; "));
  if (parsed.positional.length === 0) throw new AppError("cli.usage", "specify the peer URL of an importing member");
  return { values: parsed.values, urls: parsed.positional };
}

async function withImport<T>(
  { url, values, timeoutMs }: { readonly url: string; readonly values: Values; readonly timeoutMs: number },
  use: (member: ImportService) => Promise<T>,
): Promise<T> {
  const target = parseStoreUrl(url);
  if (target === undefined) throw new AppError("cli.usage", `"${url}" is not a URL of the form http://host:port`);
  const tls = readTls(values);
  if (!target.secure && Object.keys(tls).length > 0)
    throw new AppError("cli.usage", "--cacert, --cert and --key need an https URL");
  const channel = createGrpcClient().connect(target.address, target.secure ? tls : undefined);
  return use(importClient(channel, { url, timeoutMs })).finally(() => channel.close());
}
