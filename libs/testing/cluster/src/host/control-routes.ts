// The operations of a test cluster over HTTP, on the API server's own port: `POST /test-cluster/OPERATION?name=TAG`.
// Any Kubernetes client can call them with the administrator's token.
import { timingSafeEqual } from "node:crypto";
import { AppError, messageOf, utf8 } from "@keelson/base";
import type { HttpHandler, HttpRequest } from "@keelson/ports";
import { controlPath } from "../contract.ts";

/** By name. Each gets the parameter `name`, and returns the body of the response. */
export type Operations = Readonly<Record<string, (name: string | undefined) => Promise<object>>>;

export function withControlRoutes(api: HttpHandler, operations: Operations, token: string): HttpHandler {
  return async (request, response) => {
    if (!request.path.startsWith(controlPath)) return api(request, response);
    const [code, body] = await answer(request, operations, token);
    response.head(code, { "content-type": "application/json" });
    response.end(utf8(`${JSON.stringify(body)}\n`));
  };
}

async function answer(request: HttpRequest, operations: Operations, token: string): Promise<[number, object]> {
  const [given, wanted] = [utf8(request.headers["authorization"] ?? ""), utf8(`Bearer ${token}`)];
  if (given.length !== wanted.length || !timingSafeEqual(given, wanted) || "impersonate-user" in request.headers)
    return failure(403, "only the administrator of the test cluster may do this");
  const name = request.path.slice(controlPath.length);
  const operation = Object.hasOwn(operations, name) ? operations[name] : undefined;
  if (operation === undefined) return failure(404, `the operations are ${Object.keys(operations).join(", ")}`);
  if (request.method !== "POST") return failure(405, "the method must be POST");
  const query = new URLSearchParams(request.query);
  // kubectl adds a timeout to every request.
  const unknown = [...query.keys()].find((parameter) => parameter !== "name" && parameter !== "timeout");
  if (unknown !== undefined) return failure(400, `there is no parameter ${JSON.stringify(unknown)}`);
  try {
    return [200, await operation(query.get("name") ?? undefined)];
  } catch (error) {
    return failure(
      error instanceof AppError && error.code === "test-cluster.bad-request" ? 400 : 500,
      messageOf(error),
    );
  }
}

function failure(code: number, message: string): [number, object] {
  return [code, { apiVersion: "v1", kind: "Status", status: "Failure", code, message }];
}
