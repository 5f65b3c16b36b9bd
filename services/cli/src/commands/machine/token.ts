// `keelson token`: manages bootstrap tokens. They are Secrets in kubeadm's format.
import { AppError } from "@keelson/base";
import {
  createToken,
  deleteTokens,
  joinLines,
  loadSettings,
  machineFiles,
  newCertificateKey,
  newJoinToken,
  parseJoinToken,
  refused,
  rootFlag,
  textOfToken,
  tokenType,
  withAdmin,
} from "@keelson/machine";
import { flagsHelp, type FlagSpec, parseFlags } from "@keelson/process";
import type { Command } from "../../command.ts";
import { table } from "../../render.ts";

const createFlags = {
  ...rootFlag,
  ttl: { kind: "duration", default: 86_400_000, help: "time until the token expires; 0 means never" },
  description: { kind: "string", default: "created by keelson token create", help: "description of the token" },
  groups: {
    kind: "list",
    default: [],
    help: "extra groups that the token authenticates as (default: the group that may join)",
  },
  usages: { kind: "list", default: ["signing", "authentication"], help: "ways in which the token can be used" },
  "certificate-key": {
    kind: "string",
    default: undefined,
    help: "key for joining control planes: 64 hexadecimal digits, or new to generate one; prints the join command",
  },
  "print-join-command": {
    kind: "bool",
    default: false,
    help: "print the full keelson join command instead of only the token",
  },
} as const satisfies FlagSpec;

export const tokenCreateCommand: Command = {
  name: "token create",
  summary: "create a bootstrap token for joining machines",
  help: `keelson token create [TOKEN]: create a bootstrap token for keelson join. Without TOKEN a random one is generated.\n\n${flagsHelp(createFlags)}`,
  flags: createFlags,
  run: async (argv, context) => {
    const parsed = parseFlags(createFlags, { argv });
    if (!parsed.ok) throw new AppError("cli.usage", parsed.problems.join("; "));
    const { values, positional } = parsed;
    if (positional.length > 1) throw new AppError("cli.usage", "specify at most one token");
    const files = machineFiles(values.root);
    const settings = loadSettings(files.settings);
    const token = positional[0] === undefined ? newJoinToken() : parseJoinToken(positional[0]);
    const given = values["certificate-key"];
    const key = given === "new" ? newCertificateKey() : given;
    const { ttl, description, groups, usages } = values;
    const nowMs = Date.now();
    const terms = { expiresMs: ttl === 0 ? undefined : nowMs + ttl, description, usages };
    const request = { ...terms, ...(groups.length === 0 ? {} : { groups }), token, certificateKey: key, nowMs };
    const lines = joinLines(files, settings, token, key ?? "");
    await withAdmin(files, (client) => createToken(client, files, request));
    const isLine = values["print-join-command"] || key !== undefined;
    context.out(`${isLine ? (key === undefined ? lines.worker : lines.controlPlane) : textOfToken(token)}\n`);
    return 0;
  },
};

export const tokenListCommand: Command = {
  name: "token list",
  summary: "list bootstrap tokens",
  help: `keelson token list: list bootstrap tokens with their expiry and usages.\n\n${flagsHelp(rootFlag)}`,
  flags: rootFlag,
  run: async (argv, context) => {
    const { files, positional } = rootOf(argv);
    if (positional.length > 0) throw new AppError("cli.usage", `unexpected argument: ${positional[0]}`);
    const secrets = await withAdmin(files, (client) =>
      client.list(tokenType, { namespace: "kube-system", fieldSelector: "type=bootstrap.kubernetes.io/token" }),
    );
    if (!secrets.ok) throw refused("the list of tokens", secrets.status);
    const rows = secrets.object.items.map(({ data = {} }) => {
      const read = (name: string): string =>
        Buffer.from(data[name] ?? "", "base64")
          .toString("utf8")
          .replaceAll(/\p{Cc}/gu, " ");
      const usages = ["authentication", "signing"].filter((usage) => read(`usage-bootstrap-${usage}`) === "true");
      return [
        `${read("token-id")}.${read("token-secret")}`,
        read("expiration") || "never",
        usages.join(","),
        read("description"),
      ];
    });
    context.out(`${table([["TOKEN", "EXPIRES", "USAGES", "DESCRIPTION"], ...rows])}\n`);
    return 0;
  },
};

export const tokenDeleteCommand: Command = {
  name: "token delete",
  summary: "delete a bootstrap token",
  help: `keelson token delete ID: delete a bootstrap token. Give the whole token or its ID, the part before the dot.\n\n${flagsHelp(rootFlag)}`,
  flags: rootFlag,
  run: async (argv, context) => {
    const { files, positional } = rootOf(argv);
    if (positional.length === 0) throw new AppError("cli.usage", "specify a token");
    const ids = await withAdmin(files, (client) => deleteTokens(client, positional));
    for (const id of ids) context.out(`bootstrap token ${id} deleted\n`);
    return 0;
  },
};

function rootOf(argv: readonly string[]) {
  const parsed = parseFlags(rootFlag, { argv });
  if (!parsed.ok) throw new AppError("cli.usage", parsed.problems.join("; "));
  return { files: machineFiles(parsed.values.root), positional: parsed.positional };
}
