// Forwards a kubelet's refusal of exec, attach or port-forward so that clients show it. Kubelets refuse in plain text.
// client-go parses that text as YAML, and takes any mapping, such as `rpc error: code = …`, for a Status without a message.
import { failure } from "@keelson/api";
import { text, utf8 } from "@keelson/base";
import type { Clock, HttpClientResponse, HttpResponse } from "@keelson/ports";
import { readResponseBody } from "./response-body.ts";

const refusalLimits = { bytesMax: 64 * 1024, leftMs: 10_000 };

/** Returns the status code that was sent. */
export async function forwardRefusal(
  refusal: HttpClientResponse,
  response: HttpResponse,
  clock: Clock,
): Promise<number> {
  const { status } = refusal;
  const read = await readResponseBody(refusal, clock, refusalLimits);
  const said = typeof read === "string" ? "" : text(read).trim();
  let contentType = refusal.headers["content-type"] ?? "text/plain";
  let body = said;
  if (said === "" || (!contentType.startsWith("application/json") && /:(\s|$)/.test(said))) {
    const message = said === "" ? `the kubelet refused with status ${status}` : said;
    contentType = "application/json";
    body = JSON.stringify(
      failure(status, status < 500 ? "BadRequest" : "InternalError", `unable to upgrade connection: ${message}`),
    );
  }
  const bytes = utf8(body);
  response.head(status, { "content-type": contentType, "content-length": String(bytes.length) });
  response.end(bytes);
  return status;
}
