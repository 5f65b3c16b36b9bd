// `authorizer.group("apps").resource("deployments").namespace("x").check("delete").allowed()`: authorization checks.
// The authorizer that decides is passed to `CelAuthorizer`.
import { dnsLabelProblems, dnsSubdomainProblems } from "@keelson/api";
import { literalCosts, scanCost } from "../cost/size.ts";
import { fail } from "../runtime/failure.ts";
import { Opaque } from "../runtime/value.ts";
import { type Costs, member, type Overload } from "./overload.ts";

export type AuthorizerQuestion = {
  /** Empty: the user of the request. */
  readonly serviceAccount: { readonly namespace: string; readonly name: string } | undefined;
  readonly verb: string;
  /** Set for a non-resource request. */
  readonly path: string | undefined;
  readonly group: string;
  readonly resource: string;
  readonly subresource: string;
  readonly namespace: string;
  readonly name: string;
  readonly fieldSelector?: string;
  readonly labelSelector?: string;
};

export type AuthorizerSource = (question: AuthorizerQuestion) => { readonly allowed: boolean; readonly reason: string };

const none: AuthorizerQuestion = {
  serviceAccount: undefined,
  verb: "",
  path: undefined,
  group: "",
  resource: "",
  subresource: "",
  namespace: "",
  name: "",
};

const authorizerType = "kubernetes.authorization.Authorizer";
const pathType = "kubernetes.authorization.PathCheck";
const groupType = "kubernetes.authorization.GroupCheck";
export const resourceCheckType = "kubernetes.authorization.ResourceCheck";
const decisionType = "kubernetes.authorization.Decision";

/** A question that is being put together. */
abstract class Step extends Opaque {
  readonly source: AuthorizerSource;
  readonly question: AuthorizerQuestion;
  constructor(source: AuthorizerSource, question: AuthorizerQuestion = none) {
    super();
    this.source = source;
    this.question = question;
  }
  get identity(): this {
    return this;
  }
}

/** The result of `.resource(…)`. */
export class CelResourceCheck extends Step {
  readonly typeName = resourceCheckType;
}

/** The value of a variable of type `authorizer`; `requestResource` is the resource that a request is about. */
export class CelAuthorizer extends Step {
  readonly typeName = authorizerType;
  readonly requestResource: CelResourceCheck | undefined;
  constructor(source: AuthorizerSource, question?: AuthorizerQuestion, requestResource?: CelResourceCheck) {
    super(source, question);
    this.requestResource = requestResource;
  }
}

class PathCheck extends Step {
  readonly typeName = pathType;
}

class GroupCheck extends Step {
  readonly typeName = groupType;
}

class Decision extends Opaque {
  readonly typeName = decisionType;
  readonly answer: ReturnType<AuthorizerSource>;
  constructor(answer: ReturnType<AuthorizerSource>) {
    super();
    this.answer = answer;
  }
  get identity(): this {
    return this;
  }
}

/** So high that one expression can make only two checks. */
const checks: Costs = { cost: () => 350_000, estimate: () => ({ cost: 350_000 }) };

/** Every second character may start a requirement. */
const parsesSelector: Costs = {
  cost: (_: Step, { length }: string) =>
    literalCosts.list + scanCost(length) + Math.ceil(length / 2) * (literalCosts.list + literalCosts.struct),
};

export function authorizer(): readonly Overload[] {
  const check = ({ source, question }: Step, verb: string): Decision => new Decision(source({ ...question, verb }));
  const setter = (field: keyof AuthorizerQuestion, costs?: Costs): Overload =>
    member(
      `${field}(${resourceCheckType}, string): ${resourceCheckType}`,
      ({ source, question }: Step, value: string) => new CelResourceCheck(source, { ...question, [field]: value }),
      costs,
    );
  return [
    member(
      `path(${authorizerType}, string): ${pathType}`,
      ({ source, question }: Step, path: string) =>
        new PathCheck(source, { ...question, path: required("path", path) }),
    ),
    member(
      `group(${authorizerType}, string): ${groupType}`,
      ({ source, question }: Step, group: string) => new GroupCheck(source, { ...question, group }),
    ),
    member(`serviceAccount(${authorizerType}, string, string): ${authorizerType}`, asServiceAccount),
    member(
      `resource(${groupType}, string): ${resourceCheckType}`,
      ({ source, question }: Step, resource: string) =>
        new CelResourceCheck(source, { ...question, resource: required("resource", resource) }),
    ),
    setter("subresource"),
    setter("namespace"),
    setter("name"),
    setter("fieldSelector", parsesSelector),
    setter("labelSelector", parsesSelector),
    member(`check(${resourceCheckType}, string): ${decisionType}`, check, checks),
    member(`check(${pathType}, string): ${decisionType}`, check, checks),
    member(`allowed(${decisionType}): bool`, ({ answer }: Decision) => answer.allowed),
    member(`reason(${decisionType}): string`, ({ answer }: Decision) => answer.reason),
    member(`errored(${decisionType}): bool`, () => false),
    member(`error(${decisionType}): string`, () => ""),
  ];
}

function required(what: string, value: string): string {
  return value.trim() === "" ? fail(`${what} must not be empty`) : value;
}

function asServiceAccount({ source }: Step, namespace: string, name: string): CelAuthorizer {
  if (dnsSubdomainProblems(name).length > 0) fail("Invalid service account name");
  if (dnsLabelProblems(namespace).length > 0) fail("Invalid service account namespace");
  return new CelAuthorizer(source, { ...none, serviceAccount: { namespace, name } });
}
