// Parses a webhook's response: decision, patch, warnings and audit annotations. An invalid response is a webhook
// failure, with upstream's message.
import { decodeBase64 } from "@keelson/base";
import {
  childAt,
  failure,
  type FailureStatus,
  isJsonObject,
  type JsonObject,
  numberAt,
  parseJson,
  type StatusReason,
  stringAt,
  stringsAt,
} from "@keelson/api";
import type { ReviewVersion } from "./review.ts";

export type Verdict = {
  readonly allowed: boolean;
  /** The Status returned to the client on denial. */
  readonly refusal: FailureStatus | undefined;
  /** Operations of a JSON patch; empty when nothing is to be changed. */
  readonly patch: readonly unknown[];
  readonly warnings: readonly string[];
  readonly annotations: Readonly<Record<string, string>>;
};

export type VerdictResult =
  | { readonly ok: true; readonly verdict: Verdict }
  | { readonly ok: false; readonly problem: string };

export type Expected = {
  readonly webhook: string;
  readonly version: ReviewVersion;
  readonly uid: string;
  readonly mutating: boolean;
};

/** Parses the body of a 200 response. */
export function readVerdict(body: string, expected: Expected): VerdictResult {
  const parsed = parseJson(body);
  if (!parsed.ok || !isJsonObject(parsed.value))
    return wrong(
      `failed to call webhook: couldn't get version/kind; json parse error: ${parsed.ok ? "not an object" : parsed.message}`,
    );
  const review = parsed.value;
  const response = childAt(review, "response");
  if (response === undefined) return invalidResponse("webhook response was absent");
  if (expected.version === "v1") {
    const uid = stringAt(response, "uid");
    if (uid !== expected.uid)
      return invalidResponse(`expected response.uid=${JSON.stringify(expected.uid)}, got ${JSON.stringify(uid)}`);
    const [apiVersion, kind] = [stringAt(review, "apiVersion"), stringAt(review, "kind")];
    if (apiVersion !== "admission.k8s.io/v1" || kind !== "AdmissionReview")
      return invalidResponse(
        `expected webhook response of admission.k8s.io/v1, Kind=AdmissionReview, got ${apiVersion}, Kind=${kind}`,
      );
  }
  const patch = readPatch(response, expected);
  if (!patch.ok) return patch;
  const allowed = response["allowed"] === true;
  return {
    ok: true,
    verdict: {
      allowed,
      refusal: allowed ? undefined : denialOf(expected.webhook, childAt(response, "status")),
      patch: allowed ? patch.operations : [],
      warnings: stringsAt(response, "warnings"),
      annotations: annotationsOf(childAt(response, "auditAnnotations")),
    },
  };
}

function wrong(problem: string): { readonly ok: false; readonly problem: string } {
  return { ok: false, problem };
}

function invalidResponse(problem: string): { readonly ok: false; readonly problem: string } {
  return wrong(`received invalid webhook response: ${problem}`);
}

type PatchResult =
  | { readonly ok: true; readonly operations: readonly unknown[] }
  | { readonly ok: false; readonly problem: string };

function readPatch(response: JsonObject, { version, mutating }: Expected): PatchResult {
  const text = stringAt(response, "patch");
  const type = response["patchType"] ?? undefined;
  if (!mutating) {
    if (version === "v1" && text !== "") return invalidResponse("validating webhook may not return response.patch");
    if (version === "v1" && type !== undefined)
      return invalidResponse("validating webhook may not return response.patchType");
    return { ok: true, operations: [] };
  }
  if (version === "v1" && text !== "" && type === undefined)
    return invalidResponse("webhook returned response.patch but not response.patchType");
  if (version === "v1" && text === "" && type !== undefined)
    return invalidResponse("webhook returned response.patchType but not response.patch");
  if (type === "") return invalidResponse('webhook returned invalid response.patchType of ""');
  if (text === "") return { ok: true, operations: [] };
  if (type !== undefined && type !== "JSONPatch") return wrong(`unsupported patch type ${JSON.stringify(type)}`);
  const decoded = decodeBase64(text);
  if (!decoded.ok) return wrong(`failed to call webhook: illegal base64 data at input byte ${decoded.at}`);
  const patch = parseJson(new TextDecoder().decode(decoded.bytes));
  if (!patch.ok || !Array.isArray(patch.value))
    return wrong(`the patch is not a JSON patch: ${patch.ok ? "it is not a list" : patch.message}`);
  return { ok: true, operations: patch.value };
}

/** A denial always has an error code, whatever code the webhook returned. */
function denialOf(webhook: string, status: JsonObject | undefined): FailureStatus {
  const denied = `admission webhook ${JSON.stringify(webhook)} denied the request`;
  const reason = stringAt(status, "reason");
  const why = stringAt(status, "message") || reason;
  const given = numberAt(status, "code") ?? 0;
  const code = Number.isInteger(given) && given >= 400 && given <= 599 ? given : 400;
  const message = why === "" ? `${denied} without explanation` : `${denied}: ${why}`;
  const refused = failure(code, reason as StatusReason, message, childAt(status, "details"));
  if (reason !== "") return refused;
  const { reason: _, ...rest } = refused;
  return rest as FailureStatus;
}

function annotationsOf(given: JsonObject | undefined): Readonly<Record<string, string>> {
  return Object.fromEntries(
    Object.entries(given ?? {}).filter((entry): entry is [string, string] => typeof entry[1] === "string"),
  );
}
