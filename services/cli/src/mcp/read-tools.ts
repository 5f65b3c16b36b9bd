// The tools `why`, `incidents`, `log`, `diff` and `blame`. Each runs the command of its name, and offers only flags that read.
import type { CallToolResult, McpServer } from "@modelcontextprotocol/server";
import { z } from "zod";
import { blameCommand } from "../commands/history/blame.ts";
import { diffCommand } from "../commands/history/diff.ts";
import { incidentsCommand } from "../commands/history/incidents.ts";
import { logCommand } from "../commands/history/log.ts";
import { whyCommand } from "../commands/history/why.ts";
import { kindOrObject, moment, namedObject, namespaceName, skipLines, word } from "./arguments.ts";
import { changesMax } from "./limits.ts";
import { framed, type Outcome, type Session, toolResult } from "./session.ts";

/** The hints of a tool that changes nothing. */
export const readOnly = { readOnlyHint: true, destructiveHint: false } as const;

const needsHistory = "Needs a history: a Keelson cluster, or a recording of another one.";

/** Adds the five tools. */
export function addReadTools(server: McpServer, session: Session): void {
  for (const add of [addWhy, addIncidents, addLog, addDiff, addBlame]) add(server, session);
}

function addWhy(server: McpServer, session: Session): void {
  const description = `Says what is wrong with an object, a namespace or the whole cluster: each root cause with its evidence, what it breaks, and
what could not be checked. With a history, it also names the change behind a problem, and says whether that is proven. Start here.`;
  const inputSchema = z.strictObject({
    object: namedObject.optional(),
    namespace: namespaceName.optional(),
    field: word(/^\w\S*$/, "With an object and a history: say who set this field, such as image.").optional(),
    all: z.boolean().optional().describe("What an answer calls --all: show every problem, and shorten nothing."),
    skipLines: skipLines.optional(),
  });
  server.registerTool("why", { description, inputSchema, annotations: readOnly }, async (input, { mcpReq }) => {
    if (input.field !== undefined && input.object === undefined) return toolResult("field needs an object.", true);
    const { logs } = session.settings;
    const outcome = await session.run(whyCommand, {
      flags: { namespace: input.namespace, all: input.all, logs: logs !== "none", "show-secrets": logs === "unmasked" },
      args: [input.object, input.field],
      signal: mcpReq.signal,
    });
    return pagedResult(outcome, input.skipLines);
  });
}

function addIncidents(server: McpServer, session: Session): void {
  const description = `Lists what has failed among a Keelson cluster's machines and components, newest first: start, end, the workloads that were
down, what the cluster did by itself, and what is left to do.`;
  const inputSchema = z.strictObject({ since: moment.default("24h"), skipLines: skipLines.optional() });
  server.registerTool("incidents", { description, inputSchema, annotations: readOnly }, async (input, { mcpReq }) => {
    const invocation = { flags: { since: input.since }, args: [], signal: mcpReq.signal };
    return pagedResult(await session.run(incidentsCommand, invocation), input.skipLines);
  });
}

function addLog(server: McpServer, session: Session): void {
  const description = `Lists changes, newest first: revision, time, author, object, and what changed. Without an object, it lists only what people
and their programs changed. ${needsHistory}`;
  const inputSchema = z.strictObject({
    object: kindOrObject.optional(),
    namespace: namespaceName.optional(),
    since: moment.optional(),
    until: moment.optional(),
    by: word(/^\w[\w@:./#|+= -]*$/, "Only changes by this user.").optional(),
    limit: z.int().min(1).max(changesMax).default(20).describe("The most changes to list."),
    patch: z.boolean().optional().describe("Show each change as a diff."),
  });
  server.registerTool("log", { description, inputSchema, annotations: readOnly }, async (input, { mcpReq }) => {
    const { namespace, since, until, by, limit, patch } = input;
    const flags = { namespace, since, until, by, limit, patch };
    const outcome = await session.run(logCommand, { flags, args: [input.object], signal: mcpReq.signal });
    const howToGoOn = (): string => "Set until to the last revision shown, or name an object.";
    return toolResult(framed(outcome, { howToGoOn }).text, outcome.hasFailed);
  });
}

function addDiff(server: McpServer, session: Session): void {
  const description = `Shows what differs between two moments, as a diff of YAML. namespace/NAME stands for the namespace and its contents. ${needsHistory}`;
  const inputSchema = z.strictObject({
    from: moment,
    to: moment.default("now"),
    object: kindOrObject.optional(),
    namespace: namespaceName.optional(),
    stat: z.boolean().optional().describe("Show one line for each object."),
    skipLines: skipLines.optional(),
  });
  server.registerTool("diff", { description, inputSchema, annotations: readOnly }, async (input, { mcpReq }) => {
    const outcome = await session.run(diffCommand, {
      flags: { namespace: input.namespace, stat: input.stat },
      args: [input.from, input.to, input.object],
      signal: mcpReq.signal,
    });
    return pagedResult(outcome, input.skipLines);
  });
}

function addBlame(server: McpServer, session: Session): void {
  const description = `Shows an object as YAML, with the revision, author and time of the change that last set each line. ${needsHistory}`;
  const inputSchema = z.strictObject({
    object: namedObject,
    namespace: namespaceName.optional(),
    skipLines: skipLines.optional(),
  });
  server.registerTool("blame", { description, inputSchema, annotations: readOnly }, async (input, { mcpReq }) => {
    const invocation = { flags: { namespace: input.namespace }, args: [input.object], signal: mcpReq.signal };
    return pagedResult(await session.run(blameCommand, invocation), input.skipLines);
  });
}

/** Returns the part of a long result that follows its first `skipped` lines. */
export function pagedResult(outcome: Outcome, skipped: number | undefined): CallToolResult {
  const howToGoOn = (lastLine: number): string => `Call again with skipLines ${lastLine}.`;
  return toolResult(framed(outcome, { skipLines: skipped, howToGoOn }).text, outcome.hasFailed);
}
