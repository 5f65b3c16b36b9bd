// `keelson tag`: names a revision, lists the tags, or deletes one.
import { AppError } from "@keelson/base";
import { historyCommand, recordingFlags } from "../../history/history-command.ts";
import type { Span } from "../../history/output.ts";
import { formatTime } from "../../history/render.ts";

type Tag = {
  readonly name: string;
  readonly revision: number;
  readonly atMs: number;
  readonly user: string;
  readonly isKept: boolean;
  readonly keepsSecrets: boolean;
};

export const tagCommand = historyCommand({
  name: "tag",
  summary: "name a moment, and keep it beyond the retention time",
  usage: "[NAME [WHEN]]",
  description: `Without a name, it lists the tags. A tag can be used wherever a command takes WHEN. The history from the oldest tag on is kept
beyond --history and --history-size, until the tag is deleted. Earlier values of Secrets still expire, unless you add --keep-secrets.`,
  flags: {
    ...recordingFlags,
    delete: { kind: "bool", default: false, help: "delete the tag (-d)" },
    "keep-secrets": {
      kind: "bool",
      default: false,
      help: "also keep all values of Secrets from then on, beyond --history-secrets",
    },
  },
  args: [0, 2],
  run: async ({ values, args: [name, at], connection, output }) => {
    if (values.delete && (name === undefined || at !== undefined))
      throw new AppError("cli.usage", "usage: keelson tag -d NAME");
    const keepSecrets = values["keep-secrets"];
    if (keepSecrets && (name === undefined || values.delete))
      throw new AppError("cli.usage", "--keep-secrets applies only to a new tag");
    if (name === undefined) {
      const { items: tags } = await connection.get<{ items: readonly Tag[] }>("tags");
      const rows = tags.map((tag): Span[] => [
        tag.name,
        ["yellow", String(tag.revision)],
        formatTime(tag.atMs),
        tag.user,
        tag.keepsSecrets ? "kept" : "expire",
        ["red", tag.isKept ? "" : "  (compacted)"],
      ]);
      if (output.isJson) output.json({ tags });
      else if (tags.length > 0) output.table([["TAG", "REVISION", "TIME", "WHO", "SECRETS"], ...rows]);
      return 0;
    }
    const tag = values.delete
      ? await connection.call<Tag>("DELETE", `tags/${encodeURIComponent(name)}`)
      : await connection.call<Tag>("POST", "tags", { name, at, keepSecrets: keepSecrets || undefined });
    if (output.isJson) output.json(tag);
    else output.line(values.delete ? `deleted the tag ${name}` : `${name} is revision ${tag.revision}`);
    return 0;
  },
});
