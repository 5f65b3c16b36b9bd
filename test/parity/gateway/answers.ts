// Sends a request to a JSON gateway, and reduces the answer to what two servers have in common.
import { isRecord, jsonFields, text, tryParseJson } from "@keelson/base";
import type { GatewayRequest } from "./requests.ts";

const answerMs = 5_000;

/** They depend on the server's identity, or on how many writes it has accepted. */
const ownFields = new Set(["header", "create_revision", "mod_revision", "version"]);

/** The status, the content type and the body, in one line. Of a watch, only the first message is read. */
export async function answerOf(url: string, { path, method, headers, body }: GatewayRequest): Promise<string> {
  const signal = AbortSignal.timeout(answerMs);
  const response = await fetch(url + path, { method, headers, body: body ?? null, signal, redirect: "manual" });
  const answer = path.startsWith("/v3/watch") ? await firstChunk(response) : await response.text();
  const lines = answer.split("\n").filter((line) => line !== "");
  const type = response.headers.get("content-type")?.split(";")[0];
  return `${response.status} ${type} ${lines.map((line) => canonical(line, path, body)).join(" ")}`;
}

async function firstChunk(response: Response): Promise<string> {
  for await (const chunk of response.body ?? []) return text(chunk).split("\n")[0] ?? "";
  return "";
}

function canonical(line: string, path: string, request: Uint8Array | undefined): string {
  const { error, ...fields } = jsonFields(line);
  const { code, grpc_code: streamCode, message } = isRecord(error) ? error : fields;
  if (typeof message === "string") {
    // Each JSON parser has its own words.
    const isParsers = (code ?? streamCode) === 3 && !message.startsWith("etcdserver:");
    return `error ${String(code ?? streamCode)}${isParsers ? "" : ` ${message}`}`;
  }
  const isChosen = (id: unknown): boolean =>
    !path.endsWith("/grant") || text(request ?? new Uint8Array()).includes(String(id));
  return JSON.stringify(tryParseJson(line) ?? line, (name, value: unknown) => {
    if (ownFields.has(name) || (name === "ID" && !isChosen(value))) return undefined;
    return name === "TTL" && path.endsWith("/timetolive") ? Math.sign(Number(value)) : value;
  });
}
