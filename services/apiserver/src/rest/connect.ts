// Admission of connections to pods, Services and nodes. Plugins see the request's options as an object, such as
// `PodExecOptions`. The handler then gets a query that is made from the admitted object, so it does what they allowed.
import { badRequest, type JsonValue, type Kind, type KubeObject, type Subresource } from "@keelson/api";
import { first, flag, type Query } from "@keelson/rest";
import { requestAttributesOf } from "../admission/request-attributes.ts";
import type { Outcome } from "../outcome.ts";
import type { RequestContext } from "../request/request-context.ts";
import { admit, type AdmitParts, asMutated } from "./admit.ts";
import { backendPathOf } from "./proxy.ts";
import { targetOf } from "./target.ts";

const streamFields = ["container", "stderr", "stdin", "stdout", "tty"];

/** The fields of each subresource's options. */
const fieldsOf: Readonly<Record<string, readonly string[]>> = {
  attach: streamFields,
  exec: ["command", ...streamFields],
  portforward: ["ports"],
  proxy: ["path"],
};

/** Returns the context for the handler. */
export async function admitConnect(
  parts: AdmitParts,
  context: RequestContext,
  kind: Kind,
  subresource: Subresource,
): Promise<Outcome<RequestContext>> {
  const fields = fieldsOf[subresource.name] ?? [];
  const badPort = fields.includes("ports") ? portsIn(context.query).find((port) => !/^\d{1,5}$/.test(port)) : undefined;
  if (badPort !== undefined)
    return {
      ok: false,
      status: badRequest(
        `cannot convert to []int32: strconv.ParseUint: parsing ${JSON.stringify(badPort)}: invalid syntax`,
      ),
    };
  const values = fields.map((field) => [field, valueOf(context, field)] as const);
  const given = values.filter(([, value]) => value !== "" && value !== false && !isEmptyList(value));
  const request = {
    operation: "CONNECT" as const,
    ...targetOf(context, kind),
    subresource: subresource.name,
    ...requestAttributesOf(context, undefined, { dryRun: false }),
    // Plugins expect every object to have metadata. It is not passed on to webhooks or policies.
    object: { kind: subresource.kind, apiVersion: "v1", metadata: {}, ...Object.fromEntries(given) },
    old: undefined,
  };
  const admitted = await admit(parts, request, asMutated);
  return admitted.ok ? { ok: true, value: { ...context, query: queryOf(admitted.value.object, fields) } } : admitted;
}

function valueOf({ query, request }: RequestContext, field: string): JsonValue {
  switch (field) {
    case "command":
      return query.get(field) ?? [];
    case "container":
      return first(query, field);
    case "path":
      return backendPathOf(request.path);
    case "ports":
      return portsIn(query).map(Number);
    default:
      return flag(query, field);
  }
}

function portsIn(query: Query): string[] {
  return (query.get("ports") ?? []).flatMap((list) => list.split(","));
}

function isEmptyList(value: JsonValue): boolean {
  return Array.isArray(value) && value.length === 0;
}

function queryOf(options: KubeObject, fields: readonly string[]): Query {
  const query = new Map<string, string[]>();
  for (const field of fields) {
    const value = options[field] ?? false;
    if (value === false) continue;
    const texts = [value].flat().map((item) => (typeof item === "string" ? item : JSON.stringify(item)));
    query.set(field, field === "ports" ? [texts.join()] : texts);
  }
  return query;
}
