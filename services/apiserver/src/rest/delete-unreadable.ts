// DELETE with `ignoreStoreReadErrorWithClusterBreakingPotential`, which removes a value that cannot be decrypted or
// decoded. Finalizers and admission need the object, so they are skipped, and the request needs a verb of its own.
import {
  type FailureStatus,
  forbidden,
  invalid,
  type JsonObject,
  type Kind,
  modifiedConflict,
  notFound,
  successStatus,
} from "@keelson/api";
import { type DeleteOptions, flag } from "@keelson/rest";
import type { Authorizer } from "../auth/authorizer.ts";
import { type Answer, answerFailure, answerObject } from "../request/answer.ts";
import { attributesOf, type RequestContext } from "../request/request-context.ts";
import type { ObjectStore } from "../storage/object-store.ts";
import { keyOfTarget, modifyOptions, targetOf } from "./target.ts";

export type UnreadableParts = { readonly authorizer: Authorizer; readonly objects: ObjectStore };

const option = "ignoreStoreReadErrorWithClusterBreakingPotential";
const verb = "unsafe-delete-ignore-read-errors";

/** As with the other options, the query counts only if there is no body. */
export function ignoresReadErrors({ query, settings }: RequestContext, body: JsonObject | undefined): boolean {
  return settings.allowsUnsafeDeletion && (body === undefined ? flag(query, option) : body[option] === true);
}

export function refusalForCollection(): FailureStatus {
  return invalidOption(["is not allowed with DELETECOLLECTION, try again after removing the option"]);
}

export async function removeUnreadable(
  { authorizer, objects }: UnreadableParts,
  context: RequestContext,
  kind: Kind,
  options: DeleteOptions,
): Promise<Answer> {
  const others = optionsThatNeedTheObject(options);
  if (others.length > 0)
    return answerFailure(invalidOption(others.map((name) => `cannot be set together with .${name}`)));
  context.annotations.set("apiserver.k8s.io/unsafe-delete-ignore-read-error", "");
  const target = targetOf(context, kind);
  const { name } = target;
  const { allowed, reason } = await authorizer.ask({ ...attributesOf(context.info, context.user), verb });
  if (!allowed) return answerFailure(forbidden(kind, name, `not permitted to do "${verb}", reason: ${reason}`));
  const how = modifyOptions(objects, context, target, options.dryRun);
  const outcome = await objects.removeUnreadable(keyOfTarget(target), how);
  if (outcome === "written") return answerObject({ ...successStatus(), details: { name, kind: kind.kind }, code: 200 });
  if (outcome === "missing") return answerFailure(notFound(kind, name));
  const conflict = modifiedConflict(kind, name);
  if (outcome !== "readable") return answerFailure(conflict);
  const why = "unsafe deletion is not allowed because the object is decodable from storage";
  return answerFailure({ ...conflict, message: `Operation cannot be fulfilled on ${kind.resource} "${name}": ${why}` });
}

function optionsThatNeedTheObject(options: DeleteOptions): readonly string[] {
  const { gracePeriodSeconds, orphanDependents, propagationPolicy, preconditions, emptyPreconditions } = options;
  const isGiven = {
    propagationPolicy: propagationPolicy !== undefined && orphanDependents === undefined,
    orphanDependents: orphanDependents !== undefined,
    gracePeriodSeconds: gracePeriodSeconds !== undefined,
    preconditions: preconditions.uid !== "" || preconditions.resourceVersion !== "" || emptyPreconditions !== undefined,
  };
  return Object.entries(isGiven).flatMap(([name, given]) => (given ? [name] : []));
}

function invalidOption(details: readonly string[]): FailureStatus {
  return invalid(
    { group: "meta.k8s.io", kind: "DeleteOptions" },
    "",
    details.map((detail) => ({ type: "FieldValueInvalid", field: option, message: `Invalid value: true: ${detail}` })),
  );
}
