// The admission attributes of a request other than its objects: the user, the options, and the collections for warnings
// and audit annotations.
import type { JsonObject } from "@keelson/api";
import { first } from "@keelson/rest";
import type { RequestContext } from "../request/request-context.ts";
import type { AdmissionRequest } from "./admission.ts";

export type RequestAttributes = Pick<
  AdmissionRequest,
  "user" | "auditId" | "dryRun" | "options" | "warnings" | "annotations" | "deadlineMs"
>;

type RequestOptions = {
  readonly dryRun: boolean;
  readonly fieldManager?: string;
  readonly force?: boolean;
  readonly gracePeriodSeconds?: number | undefined;
  readonly propagationPolicy?: string | undefined;
};

export function requestAttributesOf(context: RequestContext, kind: string, given: RequestOptions): RequestAttributes {
  const { fieldManager = "", gracePeriodSeconds, propagationPolicy } = given;
  // Only if the client gave it: the parsed options have a default.
  const fieldValidation = given.fieldManager === undefined ? "" : first(context.query, "fieldValidation");
  const options: JsonObject = {
    kind,
    apiVersion: "meta.k8s.io/v1",
    ...(given.dryRun ? { dryRun: ["All"] } : {}),
    ...(fieldManager === "" ? {} : { fieldManager }),
    ...(fieldValidation === "" ? {} : { fieldValidation }),
    ...(given.force === true ? { force: true } : {}),
    ...(gracePeriodSeconds === undefined ? {} : { gracePeriodSeconds }),
    ...(propagationPolicy === undefined ? {} : { propagationPolicy }),
  };
  const { user, warnings, annotations, startedMonoMs } = context;
  return {
    user,
    auditId: context.auditId,
    dryRun: given.dryRun,
    options,
    warnings,
    annotations,
    deadlineMs: startedMonoMs + context.settings.timeoutMs,
  };
}
