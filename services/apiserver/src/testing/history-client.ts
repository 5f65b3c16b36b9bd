// Calls the history API of a test server, and undoes as the CLI does.
import type { JsonObject } from "@keelson/api";
import { executeUndo, type UndoClient, type UndoPlan } from "@keelson/undo";
import type { TestRequest, TestServer } from "./test-server.ts";

export const historyRoot = "/apis/history.keelson.io/v1";

/** Throws with the server's message unless it succeeds. */
export async function askHistory<Answer>(
  test: TestServer,
  target: string,
  more: Partial<TestRequest> = {},
): Promise<Answer> {
  const answer = await test.send({ path: `${historyRoot}/${target}`, ...more });
  if (answer.code >= 300) throw new Error(`${answer.code}: ${String(answer.json()["message"])}`);
  return answer.json() as Answer;
}

/** Carries out the plan unless it has conflicts, also if it destroys data. */
export async function undo(test: TestServer, query: string, session: string): Promise<UndoPlan> {
  const plan = await askHistory<UndoPlan>(test, `undoplans?${query}&showSecrets=true&deleteData=true`);
  const client = undoClientOf(test, session, plan.reason);
  for (const isDryRun of plan.conflicts.length === 0 ? [true, false] : [])
    await executeUndo(client, plan.steps, { isDryRun, isForced: false });
  return plan;
}

/** Returns a client whose writes are one command with this reason. Its pauses take no time. */
export function undoClientOf(test: TestServer, session: string, reason: string): UndoClient {
  const send = async (method: string, path: string, body?: JsonObject) => {
    const type = method === "PATCH" ? "application/merge-patch+json" : "application/json";
    const answer = await test.send({
      method,
      path,
      body,
      headers: { "content-type": type, "keelson-session": session, "keelson-why": reason },
    });
    return { code: answer.code, body: answer.json() as JsonObject };
  };
  return { send, sleep: async () => undefined };
}
