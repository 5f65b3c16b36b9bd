// authorizer.group("apps").resource("deployments").namespace("x").check("delete").allowed(): authorization checks. The
// authorizer that decides is passed to `CelAuthorizer`.
import type { Environment } from "@marcbachmann/cel-js";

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

class Step {
  readonly source: AuthorizerSource;
  readonly question: AuthorizerQuestion;
  constructor(source: AuthorizerSource, question: AuthorizerQuestion = none) {
    this.source = source;
    this.question = question;
  }
}

/** What `.resource(…)` gives. */
export class CelResourceCheck extends Step {}

/** The value of a variable of type `authorizer`; `requestResource` is the resource that a request is about. */
export class CelAuthorizer extends Step {
  readonly requestResource: CelResourceCheck | undefined;
  constructor(source: AuthorizerSource, question?: AuthorizerQuestion, requestResource?: CelResourceCheck) {
    super(source, question);
    this.requestResource = requestResource;
  }
}

class PathCheck extends Step {}
class GroupCheck extends Step {}

class Decision {
  readonly allowed: boolean;
  readonly reason: string;
  constructor({ allowed, reason }: { readonly allowed: boolean; readonly reason: string }) {
    this.allowed = allowed;
    this.reason = reason;
  }
}

export function addAuthorizer(environment: Environment): void {
  const name = (part: string): string => `kubernetes.authorization.${part}`;
  const [all, path, group, resource, decision] = [
    name("Authorizer"),
    name("PathCheck"),
    name("GroupCheck"),
    name("ResourceCheck"),
    name("Decision"),
  ];
  const check = (step: Step, verb: string): Decision => new Decision(step.source({ ...step.question, verb }));
  const set =
    (field: "subresource" | "namespace" | "name") =>
    ({ source, question }: Step, value: string): CelResourceCheck =>
      new CelResourceCheck(source, { ...question, [field]: value });
  environment
    .registerType(all, CelAuthorizer)
    .registerType(path, PathCheck)
    .registerType(group, GroupCheck)
    .registerType(resource, CelResourceCheck)
    .registerType(decision, Decision)
    .registerFunction(
      `${all}.path(string): ${path}`,
      ({ source, question }: Step, at: string) => new PathCheck(source, { ...question, path: at }),
    )
    .registerFunction(
      `${all}.group(string): ${group}`,
      ({ source, question }: Step, of: string) => new GroupCheck(source, { ...question, group: of }),
    )
    .registerFunction(
      `${all}.serviceAccount(string, string): ${all}`,
      ({ source }: Step, namespace: string, account: string) =>
        new CelAuthorizer(source, { ...none, serviceAccount: { namespace, name: account } }),
    )
    .registerFunction(
      `${group}.resource(string): ${resource}`,
      ({ source, question }: Step, of: string) => new CelResourceCheck(source, { ...question, resource: of }),
    )
    .registerFunction(`${resource}.subresource(string): ${resource}`, set("subresource"))
    .registerFunction(`${resource}.namespace(string): ${resource}`, set("namespace"))
    .registerFunction(`${resource}.name(string): ${resource}`, set("name"))
    .registerFunction(`${resource}.check(string): ${decision}`, check)
    .registerFunction(`${path}.check(string): ${decision}`, check)
    .registerFunction(`${decision}.allowed(): bool`, ({ allowed }: Decision) => allowed)
    .registerFunction(`${decision}.reason(): string`, ({ reason }: Decision) => reason)
    .registerFunction(`${decision}.errored(): bool`, () => false)
    .registerFunction(`${decision}.error(): string`, () => "");
}
