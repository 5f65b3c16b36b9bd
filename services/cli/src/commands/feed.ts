// `keelson feed`: prints the change feed, or the stream into which a relay has copied it.
import { once } from "node:events";
import { followLines, parseEventHead, streamLines } from "@keelson/change-feed";
import { type FlagSpec, flagsHelp } from "@keelson/process";
import type { Command } from "../command.ts";
import { type Parsed, parseOnlyFlags, rejectFlags, sourceFlags, streamFlags, textFlag } from "../feed/flags.ts";
import { openSource } from "../feed/open-source.ts";
import { createFeedWorld, type FeedWorld } from "../feed/world.ts";
import { printable } from "../history/output.ts";

const flags = {
  ...sourceFlags,
  ...streamFlags,
  cursor: textFlag("continue after the event with this cursor, instead of starting with a snapshot"),
  follow: {
    kind: "bool",
    default: true,
    help: "wait for more changes; --no-follow ends with a bookmark after a second without one",
  },
} as const satisfies FlagSpec;

export const feedCommand: Command = {
  name: "feed",
  summary: "print a snapshot and then every change, as lines of JSON",
  help: `keelson feed [FLAGS]

Prints the change feed of a cluster, a recording (--recording) or a standalone store (--endpoints), and reconnects until Ctrl-C.
With --nats-servers, it prints the CloudEvents in the stream of keelson relay instead.

${flagsHelp(flags)}`,
  flags,
  run: async (argv, context) => {
    const parsed = parseOnlyFlags(flags, { argv });
    await using world = await createFeedWorld(context, "keelson-feed", "error");
    for await (const line of await openLines(world, parsed)) {
      const head = parsed.given.has("nats-servers") ? undefined : parseEventHead(line);
      const isLast = !parsed.values.follow && head?.isCurrent === true;
      if (head?.type === "bookmark" && !isLast) continue;
      // The escapes of `printable` are also JSON's.
      context.out(`${printable(line)}\n`);
      if (isLast) return 0;
      if (process.stdout.writableNeedDrain) await once(process.stdout, "drain");
    }
    // A signal has ended it. Without --follow, the output is then incomplete.
    return parsed.values.follow ? 0 : 130;
  },
};

async function openLines(world: FeedWorld, parsed: Parsed<typeof flags>): Promise<AsyncIterable<string>> {
  const { values, given } = parsed;
  const { scope, context } = world;
  let lastProblem = "";
  const onRetry = (error: Error): void => {
    if (!values.follow) throw error;
    if (error.message !== lastProblem) context.err(`retrying: ${printable(error.message)}\n`);
    lastProblem = error.message;
  };
  const onWarning = (message: string): void => context.err(`Warning: ${printable(message)}\n`);
  if (given.has("nats-servers")) {
    rejectFlags(given, ["cursor", "follow", ...Object.keys(sourceFlags)], "cannot be combined with --nats-servers");
    const { openStream } = await import("../feed/open-stream.ts");
    return streamLines(openStream(world, values, "feed"), { scope, onRetry, onWarning });
  }
  rejectFlags(given, Object.keys(streamFlags), "needs --nats-servers");
  const onOpened = (line: string): void => context.err(`${printable(line)}\n`);
  return followLines(await openSource(world, parsed, { onWarning, onOpened }), {
    cursor: values.cursor ?? "",
    scope,
    onRetry,
  });
}
