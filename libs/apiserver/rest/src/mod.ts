// The API verbs as pure functions, and request parsing. No clock and no I/O: time, IDs and stored objects are
// arguments.
export type { ContinueToken } from "./continue-token.ts";
export { decodeContinue, encodeContinue } from "./continue-token.ts";
export type { ListOptions } from "./list-options.ts";
export { parseListOptions, parseRevision } from "./list-options.ts";
export type { Negotiated, Shape } from "./negotiate.ts";
export { acceptsKind, negotiate, protobufMedia } from "./negotiate.ts";
export { withField, withMeta } from "./object.ts";
export type { Query } from "./query.ts";
export { first, flag, parseQuery } from "./query.ts";
export type { RequestInfo } from "./request-info.ts";
export type { LinkPlace } from "./proxy/links.ts";
export { HtmlLinks, proxiedLink } from "./proxy/links.ts";
export type { ProxyName } from "./proxy/proxy-name.ts";
export { mayProxyTo, parseProxyName } from "./proxy/proxy-name.ts";
export { isMutating, parseRequestInfo } from "./request-info.ts";
export type { DeleteOptions, WriteOptions } from "./write-options.ts";
export { parseDeleteOptions, parseWriteOptions } from "./write-options.ts";
// RBAC
export type { Binding, Decision, RbacSource, RoleRef, Subject } from "./rbac/authorize.ts";
export { bindsUser, forbiddenMessage, rbacAuthorize, rbacAuthorizeAny, rulesFor } from "./rbac/authorize.ts";
export { bootstrapRoleBindings, bootstrapRoles } from "./rbac/bootstrap-namespaced.ts";
export { bootstrapClusterRoleBindings, bootstrapClusterRoles } from "./rbac/bootstrap-roles.ts";
export type { BootstrapBinding, BootstrapRole } from "./rbac/bootstrap-rule.ts";
export type { Attributes, PolicyRule, UserInfo } from "./rbac/rules.ts";
export { missingPermissions } from "./rbac/missing-permissions.ts";
export { firstUncovered, resourceAttributes, ruleAllows } from "./rbac/rules.ts";
// Verbs
export { bindToPath, finishCreate, nameForCreate } from "./verbs/create.ts";
export { decideDelete } from "./verbs/delete.ts";
export type { GeneratedFields, Strategy, VerbTarget } from "./verbs/strategy.ts";
export { checkIdentity, checkPreconditions, finishUpdate } from "./verbs/update.ts";
