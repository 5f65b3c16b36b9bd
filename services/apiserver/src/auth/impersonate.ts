// Impersonation. The verb `impersonate` lets a requester do all that the other user may. Constrained impersonation
// (KEP-5284) needs two permissions instead: `impersonate:MODE` on the identity, and `impersonate-on:MODE:VERB` on the request.
import { badRequest, dnsSubdomainProblems, domainPrefixedPathProblems, forbidden } from "@keelson/api";
import { type Attributes, forbiddenMessage, resourceAttributes, type UserInfo } from "@keelson/rest";
import { headerTexts, tryDecodePercent } from "@keelson/base";
import type { HttpRequest } from "@keelson/ports";
import type { Outcome } from "../outcome.ts";
import type { Authorizer } from "./authorizer.ts";
import { associatedNodeOf, serviceAccountOf } from "./service-account-users.ts";

export type Impersonation = {
  readonly user: UserInfo;
  /** The verb of constrained impersonation that allowed it, for the audit log. */
  readonly constraint?: string;
};

type Mode = "associated-node" | "arbitrary-node" | "serviceaccount" | "user-info";

type RequestHeaders = Pick<HttpRequest, "headers" | "repeated">;

const authenticationGroup = "authentication.k8s.io";

/** Returns whom `request` acts as; undefined if it has no impersonation headers. */
export async function impersonate(
  request: Attributes,
  sent: RequestHeaders,
  authorizer: Pick<Authorizer, "ask">,
): Promise<Outcome<Impersonation | undefined>> {
  const wanted: UserInfo = {
    name: headerTexts(sent, "impersonate-user")[0] ?? "",
    groups: headerTexts(sent, "impersonate-group"),
    uid: headerTexts(sent, "impersonate-uid")[0] ?? "",
    extra: extraOf(sent),
  };
  if (wanted.name === "") {
    if (hasOnlyName(wanted)) return { ok: true, value: undefined };
    return { ok: false, status: badRequest("requested groups, a uid or extra without impersonating a user name") };
  }
  let refused: Attributes | undefined;
  for (const mode of modesFor(request.user, wanted)) {
    const checks = constrainedChecks(mode, request, wanted);
    const denied = await firstDenied(authorizer, checks);
    if (denied === undefined)
      return { ok: true, value: { user: withImpliedGroups(wanted, mode), constraint: `impersonate:${mode}` } };
    // A requester who passed the first check uses this mode, and is told what it lacks there.
    if (denied !== checks[0]) refused ??= denied;
  }
  const denied = await firstDenied(authorizer, identityChecks(request.user, wanted, "impersonate"));
  if (denied === undefined) return { ok: true, value: { user: withImpliedGroups(wanted) } };
  refused ??= denied;
  const resource = { group: refused.group, resource: refused.resource };
  return { ok: false, status: forbidden(resource, refused.name, forbiddenMessage(refused)) };
}

async function firstDenied(
  authorizer: Pick<Authorizer, "ask">,
  checks: readonly Attributes[],
): Promise<Attributes | undefined> {
  for (const check of checks) if (!(await authorizer.ask(check)).allowed) return check;
  return undefined;
}

/** The constrained modes that can grant this identity, the narrowest first. */
function modesFor(requester: UserInfo, wanted: UserInfo): readonly Mode[] {
  const node = nodeNamedBy(wanted);
  if (node === undefined && serviceAccountOf(wanted.name) === undefined) {
    const hasValidExtra = Object.entries(wanted.extra).every(
      ([key, values]) => domainPrefixedPathProblems(key).length === 0 && key === key.toLowerCase() && values.length > 0,
    );
    const hasEmptyValue = [...wanted.groups, ...Object.values(wanted.extra).flat()].includes("");
    // The members of system:masters are not authorized at all, so nothing would constrain them.
    return hasValidExtra && !hasEmptyValue && !wanted.groups.includes("system:masters") ? ["user-info"] : [];
  }
  if (!hasOnlyName(wanted)) return [];
  if (node === undefined) return ["serviceaccount"];
  return associatedNodeOf(requester) === node ? ["associated-node", "arbitrary-node"] : ["arbitrary-node"];
}

function constrainedChecks(mode: Mode, request: Attributes, wanted: UserInfo): readonly Attributes[] {
  const verb = `impersonate:${mode}`;
  const onRequest = { ...request, verb: `impersonate-on:${mode}:${request.verb}` };
  const node = nodeNamedBy(wanted);
  if (node === undefined) return [onRequest, ...identityChecks(request.user, wanted, verb)];
  // One rule serves all pods of a DaemonSet, so it cannot name a node.
  const name = mode === "associated-node" ? "*" : node;
  const { user } = request;
  return [
    onRequest,
    resourceAttributes({ user, verb, group: authenticationGroup, version: "v1", resource: "nodes", name }),
  ];
}

/** One check for the name, and one for each group, uid and extra value. */
function identityChecks(user: UserInfo, wanted: UserInfo, verb: string): readonly Attributes[] {
  const check = (group: string, asked: Partial<Attributes> & { resource: string }): Attributes =>
    resourceAttributes({ user, verb, group, version: "v1", ...asked });
  const nameGroup = verb === "impersonate" ? "" : authenticationGroup;
  const account = serviceAccountOf(wanted.name);
  return [
    check(
      nameGroup,
      account === undefined ? { resource: "users", name: wanted.name } : { resource: "serviceaccounts", ...account },
    ),
    ...wanted.groups.map((name) => check(nameGroup, { resource: "groups", name })),
    ...(wanted.uid === "" ? [] : [check(authenticationGroup, { resource: "uids", name: wanted.uid })]),
    ...Object.entries(wanted.extra).flatMap(([subresource, values]) =>
      values.map((name) => check(authenticationGroup, { resource: "userextras", subresource, name })),
    ),
  ];
}

function withImpliedGroups(wanted: UserInfo, mode?: Mode): UserInfo {
  const groups = [...wanted.groups];
  const account = serviceAccountOf(wanted.name);
  if (account !== undefined && groups.length === 0)
    groups.push("system:serviceaccounts", `system:serviceaccounts:${account.namespace}`);
  if (mode === "associated-node" || mode === "arbitrary-node") groups.push("system:nodes");
  const marker = wanted.name === "system:anonymous" ? "system:unauthenticated" : "system:authenticated";
  if (!groups.includes("system:unauthenticated") && !groups.includes(marker)) groups.push(marker);
  return { ...wanted, groups };
}

function nodeNamedBy({ name }: UserInfo): string | undefined {
  const node = /^system:node:(.+)$/s.exec(name)?.[1];
  return node !== undefined && dnsSubdomainProblems(node).length === 0 ? node : undefined;
}

function hasOnlyName({ groups, uid, extra }: UserInfo): boolean {
  return groups.length === 0 && uid === "" && Object.keys(extra).length === 0;
}

function extraOf(sent: RequestHeaders): Record<string, readonly string[]> {
  const extra: Record<string, readonly string[]> = Object.create(null) as Record<string, readonly string[]>;
  for (const name of Object.keys(sent.headers)) {
    if (!name.startsWith("impersonate-extra-")) continue;
    const key = decodeKey(name.slice("impersonate-extra-".length));
    extra[key] = [...(extra[key] ?? []), ...headerTexts(sent, name)];
  }
  return extra;
}

function decodeKey(text: string): string {
  return tryDecodePercent(text) ?? text;
}
