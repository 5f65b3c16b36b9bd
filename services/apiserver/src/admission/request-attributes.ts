// The admission attributes of a request other than its objects: the user, the options, and the collections for warnings
// and audit annotations.
import type { JsonObject } from "@keelson/api";
import { type DeleteOptions, first, type WriteOptions } from "@keelson/rest";
import type { RequestContext } from "../request/request-context.ts";
import type { AdmissionRequest } from "./admission.ts";

export type RequestAttributes = Pick<
  AdmissionRequest,
  | "user"
  | "verb"
  | "auditId"
  | "dryRun"
  | "options"
  | "warnings"
  | "annotations"
  | "isBodyAudited"
  | "deadlineMs"
  | "latencies"
>;

type RequestOptions = { readonly dryRun: boolean } & Partial<WriteOptions & DeleteOptions>;

/** `kind` is that of the options. A connection has none. */
export function requestAttributesOf(
  context: RequestContext,
  kind: string | undefined,
  given: RequestOptions,
): RequestAttributes {
  const { user, warnings, annotations, startedMonoMs } = context;
  return {
    user,
    verb: context.info.verb,
    auditId: context.auditId,
    dryRun: given.dryRun,
    options: kind === undefined ? {} : { kind, apiVersion: "meta.k8s.io/v1", ...optionsAsSent(context, given) },
    warnings,
    annotations,
    latencies: context.latencies,
    isBodyAudited: context.trail?.level.startsWith("Request") === true,
    deadlineMs: startedMonoMs + context.settings.timeoutMs,
  };
}

function optionsAsSent(context: RequestContext, given: RequestOptions): JsonObject {
  const { fieldManager = "", gracePeriodSeconds, orphanDependents, propagationPolicy } = given;
  // Only if the client gave it: the parsed options have a default.
  const fieldValidation = given.fieldManager === undefined ? "" : first(context.query, "fieldValidation");
  const preconditions = Object.entries(given.preconditions ?? {}).filter(([, value]) => value !== "");
  return {
    ...(given.dryRun ? { dryRun: ["All"] } : {}),
    ...(fieldManager === "" ? {} : { fieldManager }),
    ...(fieldValidation === "" ? {} : { fieldValidation }),
    ...(gracePeriodSeconds === undefined ? {} : { gracePeriodSeconds }),
    ...(preconditions.length === 0 ? {} : { preconditions: Object.fromEntries(preconditions) }),
    ...(orphanDependents === undefined ? {} : { orphanDependents }),
    ...(propagationPolicy === undefined || orphanDependents !== undefined ? {} : { propagationPolicy }),
  };
}
