// POST to a collection: decode, default, mutate, prepare, validate, store. If a generated name is taken, another one is
// generated; if a given name is taken, the result is 409.
import {
  alreadyExists,
  badRequest,
  effectWarning,
  type FailureStatus,
  forbidden,
  generateNameConflict,
  isStored,
  type Kind,
  type KubeObject,
  storageKey,
  strategyOf,
  tooManyRequests,
} from "@keelson/api";
import {
  bindToPath,
  finishCreate,
  forbiddenMessage,
  type GeneratedFields,
  nameForCreate,
  parseWriteOptions,
  withMeta,
  type WriteOptions,
} from "@keelson/rest";
import { requestAttributesOf } from "../admission/request-attributes.ts";
import type { Authorizer } from "../auth/authorizer.ts";
import type { Conversions } from "../extensions/conversions.ts";
import { guardDefinition } from "../extensions/terminating.ts";
import { generateNameAttemptsMax, updateAttemptsMax } from "../limits.ts";
import type { Outcome } from "../outcome.ts";
import { type Answer, answerFailure } from "../request/answer.ts";
import { expectedOf, readObject } from "../request/body.ts";
import { attributesOf, causeOf, type RequestContext } from "../request/request-context.ts";
import { fenceOf } from "../storage/fence.ts";
import type { ObjectStore } from "../storage/object-store.ts";
import type { Transaction } from "../storage/transaction.ts";
import type { ApiserverWorld } from "../world.ts";
import { admit, type AdmitParts } from "./admit.ts";
import type { HooksOf } from "./kind-hooks.ts";
import { alreadyTracked, type Track, trackFor, writerOf } from "./managers.ts";
import { withoutRepeatedOwners } from "./owner-references.ts";
import { present, type PresentParts } from "./present.ts";
import { generateFields, targetOf } from "./target.ts";

export type CreateParts = AdmitParts &
  PresentParts & {
    readonly authorizer: Authorizer;
    readonly conversions: Conversions;
    readonly hooksOf: HooksOf;
    readonly objects: ObjectStore;
    /** True for a server whose managedFields nobody reads. It then leaves them as they are. */
    readonly isUntracked?: boolean;
    readonly world: Pick<ApiserverWorld, "clock" | "entropy">;
  };

export async function create(parts: CreateParts, context: RequestContext, kind: Kind): Promise<Answer> {
  const options = parseWriteOptions(context.query, "CreateOptions", false);
  if (!options.ok) return answerFailure(options.status);
  const body = await readObject(context, expectedOf(kind), options.value.fieldValidation);
  if (!body.ok) return answerFailure(body.status);
  if (!isStored(kind)) return answerFailure(badRequest(`${kind.kind} is not stored`));
  const created = await createObject(parts, context, kind, body.value, options.value);
  return created.ok ? present(parts, context, kind, created.value, 201) : answerFailure(created.status);
}

/** An update or apply of a missing object needs the `create` verb. Returns the Status if that is denied. */
export function authorizeCreate(parts: CreateParts, context: RequestContext, kind: Kind): FailureStatus | undefined {
  const asked = { ...attributesOf(context.info, context.user), verb: "create" };
  return parts.authorizer.decide(asked).allowed ? undefined : forbidden(kind, asked.name, forbiddenMessage(asked));
}

/** Creates a decoded object. Also used by updates and applies that create. */
export async function createObject(
  parts: CreateParts,
  context: RequestContext,
  kind: Kind,
  body: KubeObject,
  options: WriteOptions,
  track: Track = parts.isUntracked === true ? alreadyTracked : trackFor(writerOf(context, options, "")),
): Promise<Outcome<KubeObject>> {
  const target = { ...targetOf(context, kind), name: "" };
  const bound = bindToPath(body, target);
  if (!bound.ok) return bound;
  // The server sets these, and admission must not see a client's values.
  const submitted = withMeta(bound.object, {
    uid: undefined,
    creationTimestamp: undefined,
    deletionTimestamp: undefined,
    deletionGracePeriodSeconds: undefined,
    // Upstream rejects a resource version only when it stores the object.
    ...(options.dryRun ? { resourceVersion: undefined } : {}),
  });
  const hooks = parts.hooksOf(kind);
  let namesTried = 0;
  for (let attempt = 1; attempt <= updateAttemptsMax; attempt++) {
    const transaction = parts.objects.begin(attempt > 1);
    const refused = kind.custom && (await guardDefinition(transaction, kind, body.metadata.name ?? ""));
    if (refused !== undefined) return { ok: false, status: refused };
    const fields = generateFields(parts.world);
    const asked = hooks.beforeCreate?.(submitted, context) ?? submitted;
    // The field manager owns the submitted fields and their defaults, but not what the server adds, which a later apply
    // may omit.
    const owned = track(kind, strategyOf(kind).defaults(asked), undefined);
    const finished = await prepare(parts, context, kind, owned, { options, fields, transaction });
    if (!finished.ok) return finished;
    const storable = await parts.conversions.toStorage(kind, finished.value);
    if (!storable.ok) return storable;
    const object = storable.value;
    const { name = "" } = object.metadata;
    const key = storageKey(kind, target.namespace, name);
    if (hooks.beforeCommit !== undefined) await hooks.beforeCommit(object, undefined, transaction);
    const how = {
      cause: causeOf(context),
      guard: fenceOf(parts.objects, context),
      dryRun: options.dryRun,
      progress: context.progress,
      latencies: context.latencies,
    };
    const result = await parts.objects.create(key, object, how, transaction);
    if (result.kind === "created") {
      const failed = await parts.conversions.prepare(kind, [result.object]);
      return failed === undefined ? { ok: true, value: result.object } : { ok: false, status: failed };
    }
    if (result.kind === "rejected") return { ok: false, status: result.status };
    if (result.kind === "conflict") continue;
    const isGenerated = (body.metadata.name ?? "") === "" && name.endsWith(fields.suffix);
    if (!isGenerated) return { ok: false, status: nameTaken(kind, name, parts.objects.cached(key)?.object) };
    if (++namesTried >= generateNameAttemptsMax) return { ok: false, status: generateNameConflict(kind, name) };
  }
  return { ok: false, status: tooManyRequests("too many conflicting requests, please try again later", 1) };
}

function nameTaken(kind: Kind, name: string, existing: KubeObject | undefined): FailureStatus {
  const status = alreadyExists(kind, name);
  const isBeingDeleted = typeof existing?.metadata.deletionTimestamp === "string";
  return isBeingDeleted ? { ...status, message: `object is being deleted: ${status.message}` } : status;
}

type Attempt = { readonly options: WriteOptions; readonly fields: GeneratedFields; readonly transaction: Transaction };

async function prepare(
  parts: CreateParts,
  context: RequestContext,
  kind: Kind,
  submitted: KubeObject,
  { options, fields, transaction }: Attempt,
): Promise<Outcome<KubeObject>> {
  const request = {
    operation: "CREATE" as const,
    kind,
    subresource: "",
    namespace: kind.namespaced ? context.info.namespace : "",
    name: nameForCreate(submitted, fields.suffix),
    ...requestAttributesOf(context, "CreateOptions", options),
    object: submitted,
    old: undefined,
    transaction,
  };
  const hooks = parts.hooksOf(kind);
  const admitted = await admit(parts, request, async (mutated) => {
    // The name is generated only now, so that a mutating webhook can choose the name or its prefix.
    const name = nameForCreate(mutated, fields.suffix);
    const named = name === "" ? mutated : withMeta(mutated, { name });
    const allocated = (await hooks.allocate?.(named, undefined, transaction)) ?? { ok: true, value: named };
    if (!allocated.ok) return allocated;
    const target = { kind, namespace: request.namespace, name };
    const finished = finishCreate(withoutRepeatedOwners(allocated.value, context), target, strategyOf(kind), fields);
    if (!finished.ok) return finished;
    context.warnings.push(...strategyOf(kind).warningsOnCreate(finished.object));
    return { ok: true, value: finished };
  });
  if (!admitted.ok) return admitted;
  const { object } = admitted.value;
  const idle = effectWarning(kind);
  if (idle !== undefined) context.warnings.push(idle);
  return { ok: true, value: (await hooks.completeCreate?.(object, context)) ?? object };
}
