// serviceaccounts/token: a bound token, made for one audience and one pod.
import {
  badRequest,
  childAt,
  conflict,
  type FieldProblem,
  forbidden,
  formatTime,
  invalid,
  type JsonObject,
  type KubeObject,
  notFound,
  numberAt,
  objectAt,
  stringAt,
  stringsAt,
} from "@keelson/api";
import { withField, withMeta } from "@keelson/rest";
import { nodeNameOf } from "../../auth/node-authorizer.ts";
import type { BoundObject, TokenAuthenticator } from "../../auth/service-account-tokens.ts";
import { tokenSecondsMax, tokenSecondsMin } from "../../limits.ts";
import type { Outcome } from "../../outcome.ts";
import { type Answer, answerFailure, answerObject } from "../../request/answer.ts";
import type { ActionRequest } from "../../rest/action.ts";
import { type GetParts, readObjectOf } from "../../rest/get.ts";
import type { KindHandlers } from "../../rest/kind-hooks.ts";
import type { ObjectStore } from "../../storage/object-store.ts";
import type { ApiserverWorld } from "../../world.ts";

export type ServiceAccountParts = GetParts & {
  readonly config: { readonly apiAudiences: readonly string[]; readonly tokenSecondsMax: number };
  readonly objects: ObjectStore;
  readonly tokens: TokenAuthenticator;
  readonly world: Pick<ApiserverWorld, "clock">;
};

const boundResources: Readonly<Record<string, string>> = { Pod: "pods", Secret: "secrets", Node: "minions" };

const tokenRequests = { group: "authentication.k8s.io", kind: "TokenRequest" };
const defaultTokenSeconds = 3600;

export const serviceAccountHandlers: KindHandlers<ServiceAccountParts> = {
  actions: { token: { defaults: withLifetime, complete: completeRequest, run: issueToken } },
};

function withLifetime(request: KubeObject): KubeObject {
  const expirationSeconds = numberAt(request, "spec", "expirationSeconds") ?? defaultTokenSeconds;
  return withField(request, "spec", { ...childAt(request, "spec"), expirationSeconds });
}

/** Gives the request the name and uid of its ServiceAccount, and the audiences that the token will have. */
async function completeRequest(
  parts: ServiceAccountParts,
  { context, kind, object }: ActionRequest,
): Promise<Outcome<KubeObject>> {
  const { name, namespace } = context.info;
  if ((object.metadata.name || name) !== name) {
    const message = `Invalid value: ${JSON.stringify(object.metadata.name)}: must match the service account name if specified`;
    return {
      ok: false,
      status: invalid(tokenRequests, name, [{ type: "FieldValueInvalid", field: "metadata.name", message }]),
    };
  }
  const account = await readObjectOf(parts, context, kind);
  if (!account.ok) return account;
  const { uid = "" } = account.value.metadata;
  if ((object.metadata.uid || uid) !== uid) {
    const why = `the UID in the token request (${object.metadata.uid}) does not match the UID of the service account (${uid})`;
    return { ok: false, status: conflict({ group: tokenRequests.group, resource: tokenRequests.kind }, name, why) };
  }
  const { attestations, ...spec } = objectAt(object, "spec");
  if (attestations !== undefined)
    context.warnings.push("spec.attestations: has no effect in Keelson: the token has none");
  const problem = lifetimeProblem(numberAt(spec, "expirationSeconds") ?? 0);
  if (problem !== undefined) return { ok: false, status: invalid(tokenRequests, "", [problem]) };
  const audiences = stringsAt(spec, "audiences").length > 0 ? stringsAt(spec, "audiences") : parts.config.apiAudiences;
  const named = withMeta(object, { name, namespace, uid, creationTimestamp: formatTime(parts.world.clock.wallMs()) });
  return { ok: true, value: withField(named, "spec", { ...spec, audiences }) };
}

async function issueToken(parts: ServiceAccountParts, { context, kind, object }: ActionRequest): Promise<Answer> {
  const { name = "", namespace = "", uid = "" } = object.metadata;
  const spec = childAt(object, "spec");
  const requested = numberAt(spec, "expirationSeconds") ?? 0;
  const seconds = Math.min(requested, parts.config.tokenSecondsMax);
  if (seconds < requested)
    context.warnings.push(`requested expiration of ${requested} seconds shortened to ${seconds} seconds`);
  const bound = await boundObjectOf(parts, { namespace, account: name }, childAt(spec, "boundObjectRef"));
  if (!bound.ok) return answerFailure(bound.status);
  const node = nodeNameOf(context.user);
  const own = bound.value.bound?.kind === "Pod" && bound.value.node?.name === node;
  if (node !== undefined && (!own || stringAt(spec, "boundObjectRef", "uid") === ""))
    return answerFailure(forbidden(kind, name, "node requested token not bound to a pod on it"));
  const audiences = stringsAt(spec, "audiences");
  const issued = await parts.tokens.issue({ namespace, account: { name, uid }, audiences, seconds, ...bound.value });
  context.annotations.set("authentication.kubernetes.io/issued-credential-id", `JTI=${issued.id}`);
  const status = { token: issued.token, expirationTimestamp: formatTime(issued.expirationMs) };
  return answerObject({ ...object, spec: { ...spec, expirationSeconds: seconds }, status }, 201);
}

function lifetimeProblem(seconds: number): FieldProblem | undefined {
  const field = "spec.expirationSeconds";
  if (seconds < tokenSecondsMin)
    return {
      type: "FieldValueInvalid",
      field,
      message: `Invalid value: ${seconds}: may not specify a duration less than 10 minutes`,
    };
  if (seconds > tokenSecondsMax)
    return {
      type: "FieldValueInvalid",
      field,
      message: `Invalid value: ${seconds}: may not specify a duration larger than 2^32 seconds`,
    };
  return undefined;
}

type Bound = {
  readonly bound: BoundObject | undefined;
  readonly node: { readonly name: string; readonly uid: string } | undefined;
};

async function boundObjectOf(
  parts: ServiceAccountParts,
  { namespace, account }: { readonly namespace: string; readonly account: string },
  ref: JsonObject | undefined,
): Promise<Outcome<Bound>> {
  if (ref === undefined) return { ok: true, value: { bound: undefined, node: undefined } };
  const kind = stringAt(ref, "kind");
  const name = stringAt(ref, "name");
  const resource = boundResources[kind];
  if (resource === undefined || stringAt(ref, "apiVersion").includes("/"))
    return { ok: false, status: badRequest(`cannot bind token for serviceaccount to object of type ${kind}`) };
  const key = kind === "Node" ? `/registry/minions/${name}` : `/registry/${resource}/${namespace}/${name}`;
  const found = parts.objects.cached(key) ?? (await parts.objects.fresh(key));
  if (found === undefined)
    return { ok: false, status: notFound({ group: "", resource: kind === "Node" ? "nodes" : resource }, name) };
  const uid = found.object.metadata.uid ?? "";
  const wanted = stringAt(ref, "uid");
  if (wanted !== "" && wanted !== uid) {
    return {
      ok: false,
      status: conflict(
        { group: "", resource },
        name,
        `the UID in the bound object reference (${wanted}) does not match the UID in record. The object might have been deleted and then recreated`,
      ),
    };
  }
  if (kind === "Pod" && stringAt(found.object, "spec", "serviceAccountName") !== account) {
    const what = `cannot bind token for serviceaccount ${JSON.stringify(account)}`;
    return { ok: false, status: badRequest(`${what} to pod running with different serviceaccount name.`) };
  }
  const nodeName = kind === "Pod" ? stringAt(found.object, "spec", "nodeName") : "";
  const node = nodeName === "" ? undefined : parts.objects.cached(`/registry/minions/${nodeName}`);
  return {
    ok: true,
    value: {
      bound: { kind, name, uid },
      node: nodeName === "" ? undefined : { name: nodeName, uid: node?.object.metadata.uid ?? "" },
    },
  };
}
