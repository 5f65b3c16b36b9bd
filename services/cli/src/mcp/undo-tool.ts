// The tool `undo`, which exists only with `--allow-undo`. A first call shows the plan, and a second one applies it. It has
// neither `--force` nor `--delete-data`: overwriting others' changes and destroying data are left to a person.
import type { CallToolResult, McpServer } from "@modelcontextprotocol/server";
import { z } from "zod";
import { AppError } from "@keelson/base";
import type { UndoPlan } from "@keelson/undo";
import { undoCommand } from "../commands/history/undo.ts";
import { moment, namedObject, namespaceName } from "./arguments.ts";
import { shownPlanMsMax, undoPlanBytesMax, undoWaitSeconds } from "./limits.ts";
import { framed, type Invocation, type Session, toolResult } from "./session.ts";
import { ShownPlans } from "./shown-plans.ts";

const description = `Takes back the command that made a revision, or returns an object to an earlier moment. Give revision, or object and to.
Without planId it changes nothing: it shows the writes and their simulated consequences, and gives a planId. Called again with the same
arguments and that planId, it applies exactly that plan. It never applies one that has conflicts or destroys data. Needs a history.`;

const inputSchema = z.strictObject({
  revision: z.int().min(1).optional().describe("A revision that why or log has named."),
  object: namedObject.optional(),
  namespace: namespaceName.optional(),
  to: moment.optional(),
  planId: z.uuid().optional().describe("Applies the plan that an earlier call has shown."),
});

const annotations = { readOnlyHint: false, destructiveHint: true, idempotentHint: false } as const;

/** Adds the tool. */
export function addUndoTool(server: McpServer, session: Session): void {
  const undo = new TwoStepUndo(session);
  server.registerTool("undo", { description, inputSchema, annotations }, async (input, { mcpReq }) => {
    const { revision, object, namespace, to, planId } = input;
    const isRevision = revision !== undefined && (object ?? namespace ?? to) === undefined;
    const isObject = revision === undefined && object !== undefined && to !== undefined;
    if (!isRevision && !isObject) return toolResult("Give either only revision, or object and to.", true);
    const invocation = { flags: { namespace, to }, args: [object ?? String(revision)], signal: mcpReq.signal };
    return planId === undefined ? undo.show(invocation) : undo.apply(invocation, planId);
  });
}

class TwoStepUndo {
  readonly #session: Session;
  readonly #shown = new ShownPlans();

  constructor(session: Session) {
    this.#session = session;
  }

  async show(invocation: Invocation): Promise<CallToolResult> {
    const reviewed: UndoPlan[] = [];
    const hooks = { reviewUndo: (plan: UndoPlan) => void reviewed.push(plan) };
    const outcome = await this.#session.run(undoCommand, {
      ...invocation,
      flags: { ...invocation.flags, "dry-run": true },
      hooks,
    });
    const { text, isWhole } = framed(outcome, { bytesMax: undoPlanBytesMax, howToGoOn: () => "" });
    const [plan] = reviewed;
    if (outcome.hasFailed || plan === undefined || plan.steps.length === 0)
      return toolResult(
        `${text}\nNothing was changed, and there is no plan that this tool can apply.`,
        outcome.hasFailed,
      );
    if (!isWhole)
      return toolResult(
        `${text}\nNothing was changed. The plan is too long to show, so a person must run keelson undo.`,
        true,
      );
    const id = this.#shown.add(requestOf(invocation), plan, Date.now());
    const next = `To apply this plan, call undo again within ${shownPlanMsMax / 60_000} minutes, with the same arguments and planId ${id}`;
    return toolResult(`${text}\nNothing was changed. ${next}`, false);
  }

  async apply(invocation: Invocation, id: string): Promise<CallToolResult> {
    // The command applies the very plan that it hands to this function, so no other can slip in between.
    const reviewUndo = (plan: UndoPlan): void => {
      invocation.signal.throwIfAborted();
      const obstacle = this.#shown.redeem(id, { request: requestOf(invocation), plan }, Date.now());
      if (obstacle !== undefined)
        throw new AppError(
          "cli.undo",
          `nothing was changed, because ${obstacle}; a call without planId shows the plan`,
        );
    };
    const flags = { ...invocation.flags, yes: true, timeout: `${undoWaitSeconds}s` };
    const outcome = await this.#session.run(undoCommand, { ...invocation, flags, hooks: { reviewUndo } });
    const answer = framed(outcome, { bytesMax: undoPlanBytesMax, howToGoOn: () => "Use why to see the outcome." });
    return toolResult(answer.text, outcome.hasFailed);
  }
}

function requestOf({ flags, args }: Invocation): string {
  return JSON.stringify([flags, args]);
}
