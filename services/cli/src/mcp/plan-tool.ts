// The tool `plan`. It takes manifests as text and never as a path, so that an agent can make the server neither read a
// file nor start helm or kubectl.
import type { McpServer } from "@modelcontextprotocol/server";
import { z } from "zod";
import { AppError, utf8 } from "@keelson/base";
import { type Change, planInChildProcess } from "@keelson/plan/child-process";
import type { Command } from "../command.ts";
import { historyCommand } from "../history/history-command.ts";
import { changeOf } from "../plan/change.ts";
import { planFlags, type PlanRun } from "../plan/flags.ts";
import { isHelmOutput, parseObjects } from "../plan/manifest-files.ts";
import { printReport } from "../plan/text.ts";
import { namedObject, namespaceName, skipLines, word } from "./arguments.ts";
import { manifestsCharsMax, planTargetsMax, simulationLimits } from "./limits.ts";
import { pagedResult, readOnly } from "./read-tools.ts";
import { type Session, toolResult } from "./session.ts";

const description = `Shows what would follow from a change, without making it: outages, lost data, pods that would not start, and what is not
known. It simulates the controllers and the scheduler on a copy; the cluster gets only reads and dry runs. Works on any Kubernetes cluster.
Give exactly one of apply, delete, drain and lose.`;

const inputSchema = z.strictObject({
  apply: z.string().max(manifestsCharsMax).optional().describe("Manifests to apply, as YAML or JSON text; not a path."),
  serverSide: z.boolean().optional().describe("With apply: plan a server-side apply."),
  delete: z.array(namedObject).min(1).max(planTargetsMax).optional().describe("Objects to delete."),
  drain: z
    .array(word(/^[a-z0-9][a-z0-9.-]*$/, "The name of a node."))
    .min(1)
    .max(planTargetsMax)
    .optional()
    .describe("Nodes to drain."),
  lose: word(/^[\w!][\w./=!,() -]*$/, "Nodes that fail at once: a node's name, a zone or a label selector.").optional(),
  namespace: namespaceName.optional(),
  skipLines: skipLines.optional(),
});

/** Adds the tool. */
export function addPlanTool(server: McpServer, session: Session): void {
  server.registerTool("plan", { description, inputSchema, annotations: readOnly }, async (input, { mcpReq }) => {
    const verbs = (["apply", "delete", "drain", "lose"] as const).filter((verb) => input[verb] !== undefined);
    const [verb] = verbs;
    if (verb === undefined || verbs.length > 1)
      return toolResult("Give exactly one of apply, delete, drain and lose.", true);
    const outcome = await session.run(simulation(input.apply, mcpReq.signal), {
      flags: { namespace: input.namespace, "server-side": input.serverSide },
      args: verb === "apply" ? [] : [verb, input[verb]].flat(),
      signal: mcpReq.signal,
    });
    return pagedResult(outcome, input.skipLines);
  });
}

/** Returns `keelson plan` as a server needs it: in a child process, whose memory and time are bounded. */
function simulation(manifests: string | undefined, signal: AbortSignal): Command {
  return historyCommand({
    name: "plan",
    summary: "",
    usage: "",
    description: "",
    flags: planFlags,
    args: [0, Infinity],
    run: async (run) => {
      const change = manifests === undefined ? await changeOf(run) : await applyOfText(manifests, run);
      const report = await planInChildProcess(change, {
        ...simulationLimits,
        signal,
        send: (request) => run.connection.api.request(request),
      });
      printReport(run.output, report);
      return 0;
    },
  });
}

async function applyOfText(manifests: string, { values, connection }: PlanRun): Promise<Change> {
  const objects = await parseObjects(utf8(manifests), { source: "apply" });
  if (objects.length === 0) throw new AppError("plan.invalid", "apply holds no objects");
  return {
    kind: "apply",
    objects,
    namespace: values.namespace ?? connection.namespace,
    isNamespaceFixed: values.namespace !== undefined,
    serverSide: values["server-side"] ? { isForced: false } : undefined,
    isFromHelm: isHelmOutput(manifests),
  };
}
