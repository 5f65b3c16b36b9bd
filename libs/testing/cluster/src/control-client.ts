// Calls the operations of a running test cluster. It uses no timers, which test runners like to fake.
import { request } from "node:https";
import { AppError } from "@keelson/base";
import { type ClusterAccess, controlPath } from "./contract.ts";

/** `operation` may have a query. Throws AppError `test-cluster.not-running` or `test-cluster.failed`. */
export async function callControl<Answer>(access: ClusterAccess, operation: string): Promise<Answer> {
  const { status, text } = await post(access, operation).catch((cause: Error) => {
    throw new AppError("test-cluster.not-running", `the test cluster does not respond: ${cause.message}`, { cause });
  });
  const answer = JSON.parse(text) as Answer & { readonly message: string };
  if (status !== 200) throw new AppError("test-cluster.failed", answer.message);
  return answer;
}

function post({ server, ca, token }: ClusterAccess, operation: string): Promise<{ status: number; text: string }> {
  const options = { method: "POST", ca, agent: false, headers: { authorization: `Bearer ${token}` } };
  return new Promise((resolve, reject) => {
    const call = request(`${server}${controlPath}${operation}`, options, (response) => {
      let text = "";
      response.setEncoding("utf8").on("data", (piece: string) => (text += piece));
      response.on("error", reject).on("end", () => resolve({ status: response.statusCode ?? 0, text }));
    });
    call.on("error", reject).end();
  });
}
