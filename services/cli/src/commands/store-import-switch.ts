// `keelson store import status|switch`: the clients of running imports. Writers are stopped while `switch` starts, so
// this file loads little.
import { createGrpcClient } from "@keelson/adapters/grpc";
import { AppError } from "@keelson/base";
import { type FlagSpec, flagsHelp, type FlagValues, parseFlags } from "@keelson/process";
import { parseStoreUrl } from "@keelson/replication";
import { importClient, type ImportService, type ImportStatus } from "@keelson/service-store/internal";
import type { Command } from "../command.ts";
import { readTls, storeTlsFlags } from "../store-access.ts";

const flags = {
  ...storeTlsFlags,
  json: { kind: "bool", default: false, help: "print JSON" },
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
    const { values, urls } = parseArguments(argv);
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
and complete the comparison. PEER-URL is that of any member. If etcd is still written, it fails, and the imports go on.

${flagsHelp(flags)}`,
  flags,
  run: async (argv, context) => {
    const { values, urls } = parseArguments(argv);
    const [url = "", ...others] = urls;
    if (others.length > 0) throw new AppError("cli.usage", "specify one peer URL: that member switches all");
    const result = await withImport({ url, values, timeoutMs: switchTimeoutMs }, (member) => member.switch({}));
    const { revision, ...counts } = result;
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

function parseArguments(argv: readonly string[]): { readonly values: Values; readonly urls: readonly string[] } {
  const parsed = parseFlags(flags, { argv, env: {} });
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
