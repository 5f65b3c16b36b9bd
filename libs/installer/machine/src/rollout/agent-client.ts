// The coordinator's side of the protocol. A machine may be compromised, so what it says is checked, bounded and only text.
import { createNodeHttpClient } from "@keelson/adapters/http";
import { AppError, concatBytes, text, utf8 } from "@keelson/base";
import type { Job, MachineState, Target } from "@keelson/lifecycle";
import type { HttpClientRequest, HttpOrigin } from "@keelson/ports";
import { retrying } from "../api/api-access.ts";
import { fieldsOf } from "../status/machine-report.ts";
import { callTimeoutMs, connectLimitMs, filesMessageBytesMax, messageBytesMax, textLengthMax } from "./limits.ts";
import { digestHeader, digestOf, paths, signatureHeader, signClaim } from "./signed-requests.ts";

export type Signer = {
  /** Verifies the machines' serving certificates. */
  readonly cas: string;
  readonly caKey: string;
  readonly crossSigned: readonly string[];
  readonly port: number;
};

type Content = Pick<HttpClientRequest, "body" | "pieces" | "timeoutMs"> & { readonly digest: string };
type Fields = Readonly<Record<string, unknown>>;

export function messageOfRequest(message: object, timeoutMs = callTimeoutMs): Content {
  const body = utf8(JSON.stringify(message));
  return { body, digest: digestOf(body), timeoutMs };
}

/** Throws AppError `net.*` for a machine that does not answer, `rollout.rejected` with the reason of one that does. */
export async function callAgent(signer: Signer, machine: Target, path: string, content: Content): Promise<Fields> {
  const origin = createNodeHttpClient().origin(`https://${machine.address}:${signer.port}`, { ca: signer.cas });
  // Also ends a response that never finishes.
  const limit = setTimeout(() => origin.close(), callTimeoutMs + (content.timeoutMs ?? 0));
  try {
    const body = utf8(signer.crossSigned.join(""));
    const { name, challenge } = await retrying(
      () => post(origin, { target: paths.challenge, body, timeoutMs: callTimeoutMs }),
      connectLimitMs,
    );
    if (name !== machine.name) throw new AppError("rollout.rejected", `${machine.address} is ${textIn(name)}`);
    const { digest, ...rest } = content;
    const signature = signClaim({ machine: machine.name, challenge: textIn(challenge), path, digest }, signer.caKey);
    return await post(origin, {
      target: path,
      headers: { [digestHeader]: digest, [signatureHeader]: signature },
      ...rest,
    });
  } finally {
    clearTimeout(limit);
    origin.close();
  }
}

const jobStates: readonly Job["state"][] = ["running", "done", "failed", "rejected", "interrupted"];

export function stateIn({ version, architecture, isDone, failing, job }: Fields): MachineState {
  const { attempt, state, message } = fieldsOf(job);
  const known = jobStates.find((one) => one === state);
  return {
    version: textIn(version),
    architecture: textIn(architecture),
    isDone: isDone === true,
    failing: Array.isArray(failing) ? failing.map(textIn) : ["unknown"],
    ...(known !== undefined && { job: { attempt: textIn(attempt), state: known, message: textIn(message) } }),
  };
}

async function post(origin: HttpOrigin, request: Omit<HttpClientRequest, "method">): Promise<Fields> {
  const response = await origin.request({ method: "POST", ...request });
  const pieces: Uint8Array[] = [];
  let bytes = 0;
  for await (const piece of response.body) {
    bytes += piece.length;
    if (bytes > (request.target === paths.getFiles ? filesMessageBytesMax : messageBytesMax))
      throw new AppError("rollout.rejected", "its answer is too long");
    pieces.push(piece);
  }
  if (response.status === 408) throw new AppError("rollout.rejected", "it timed out while receiving the request");
  const fields = parse(text(concatBytes(pieces)));
  if (response.status === 200) return fields;
  const reason = textIn(fields["error"]) || `it answered with status ${response.status}`;
  // Another caller may have used the challenge first.
  throw new AppError("rollout.rejected", reason, { retryable: response.status === 401 });
}

function parse(json: string): Fields {
  try {
    return fieldsOf(JSON.parse(json));
  } catch {
    throw new AppError("rollout.rejected", "its answer is not JSON");
  }
}

/** One line that cannot control a terminal. */
export function textIn(value: unknown): string {
  return typeof value === "string" ? value.slice(0, textLengthMax).replaceAll(/[\p{Cc}\p{Cf}]+/gu, " ") : "";
}
