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
  type Kind,
  notFound,
  numberAt,
  stringAt,
  stringsAt,
} from "@keelson/api";
import { parseWriteOptions, withField } from "@keelson/rest";
import { nodeNameOf } from "../../auth/node-authorizer.ts";
import type { BoundObject, TokenAuthenticator } from "../../auth/service-account-tokens.ts";
import { tokenSecondsMax, tokenSecondsMin } from "../../limits.ts";
import type { Outcome } from "../../outcome.ts";
import { type Answer, answerFailure, answerObject } from "../../request/answer.ts";
import { readObject } from "../../request/body.ts";
import type { RequestContext } from "../../request/request-context.ts";
import { admitOther, type AdmitOtherParts } from "../../rest/admit-other.ts";
import { type GetParts, readObjectOf } from "../../rest/get.ts";
import type { KindHandlers } from "../../rest/kind-hooks.ts";
import type { ObjectStore } from "../../storage/object-store.ts";
import type { ApiserverWorld } from "../../world.ts";

export type ServiceAccountParts = AdmitOtherParts &
  GetParts & {
    readonly config: { readonly apiAudiences: readonly string[]; readonly tokenSecondsMax: number };
    readonly objects: ObjectStore;
    readonly tokens: TokenAuthenticator;
    readonly world: Pick<ApiserverWorld, "clock">;
  };

const boundResources: Readonly<Record<string, string>> = { Pod: "pods", Secret: "secrets", Node: "minions" };

export const serviceAccountHandlers: KindHandlers<ServiceAccountParts> = { subresources: { token: requestToken } };

async function requestToken(parts: ServiceAccountParts, context: RequestContext, accounts: Kind): Promise<Answer> {
  const options = parseWriteOptions(context.query, "CreateOptions", false);
  if (!options.ok) return answerFailure(options.status);
  const expected = {
    group: "authentication.k8s.io",
    version: "v1",
    kind: "TokenRequest",
    definition: "authentication.v1.TokenRequest",
  };
  const body = await readObject(context, expected, options.value.fieldValidation);
  if (!body.ok) return answerFailure(body.status);
  const other = { operation: "CREATE" as const, subresource: "token", object: body.value };
  const admitted = await admitOther(parts, context, accounts, other, options.value);
  if (!admitted.ok) return answerFailure(admitted.status);
  const account = await readObjectOf(parts, context, accounts);
  if (!account.ok) return answerFailure(account.status);
  const spec = childAt(body.value, "spec");
  const requested = numberAt(spec, "expirationSeconds") ?? 3600;
  const problem = lifetimeProblem(requested);
  if (problem !== undefined)
    return answerFailure(invalid({ group: "authentication.k8s.io", kind: "TokenRequest" }, "", [problem]));
  const seconds = Math.min(requested, parts.config.tokenSecondsMax);
  if (seconds < requested)
    context.warnings.push(`requested expiration of ${requested} seconds shortened to ${seconds} seconds`);
  const namespace = context.info.namespace;
  const owner = { namespace, account: context.info.name };
  const bound = await boundObjectOf(parts, owner, childAt(spec, "boundObjectRef"));
  if (!bound.ok) return answerFailure(bound.status);
  const node = nodeNameOf(context.user);
  const own = bound.value.bound?.kind === "Pod" && bound.value.node?.name === node;
  if (node !== undefined && (!own || stringAt(spec, "boundObjectRef", "uid") === ""))
    return answerFailure(forbidden(accounts, context.info.name, "node requested token not bound to a pod on it"));
  const audiences = stringsAt(spec, "audiences").length > 0 ? stringsAt(spec, "audiences") : parts.config.apiAudiences;
  const { name = "", uid = "" } = account.value.metadata;
  const issued = await parts.tokens.issue({ namespace, account: { name, uid }, audiences, seconds, ...bound.value });
  const answer = withField(
    withField(body.value, "spec", { ...spec, audiences, expirationSeconds: seconds }),
    "status",
    {
      token: issued.token,
      expirationTimestamp: formatTime(issued.expirationMs),
    },
  );
  return answerObject(
    {
      ...answer,
      metadata: { ...answer.metadata, name, namespace, creationTimestamp: formatTime(parts.world.clock.wallMs()) },
    },
    201,
  );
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
  if (resource === undefined)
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
