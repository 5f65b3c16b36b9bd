// Who may change which part of a ResourceClaim's status. The allocation and the reservations need a permission on
// `resourceclaims/binding`, and a device's status needs one on `resourceclaims/driver` that names the device's driver.
import {
  childAt,
  type FieldProblem,
  invalid,
  jsonEqual,
  type KubeObject,
  objectsAt,
  stringAt,
  stringsAt,
} from "@keelson/api";
import { type Attributes, forbiddenMessage, resourceAttributes } from "@keelson/rest";
import type { Authorizer } from "../auth/authorizer.ts";
import { associatedNodeOf } from "../auth/service-account-users.ts";
import type { AdmissionPlugin, AdmissionRequest } from "./admission.ts";

/** Any one of `checks` allows the change. */
type Requirement = {
  readonly field: string;
  readonly change: string;
  readonly checks: readonly [Attributes, ...Attributes[]];
};

export function claimStatusAuthorization(authorizer: Authorizer): AdmissionPlugin {
  const authorize = async (request: AdmissionRequest) => {
    const problems: FieldProblem[] = [];
    for (const { field, change, checks } of requirementsOf(request)) {
      const decisions = await Promise.all(checks.map((check) => authorizer.ask(check)));
      if (decisions.some(({ allowed }) => allowed)) continue;
      const verbs = checks.map(({ verb }) => verb).join(" ");
      const needed = `resource="resourceclaims/${checks[0].subresource}", verb="${verbs}"`;
      const message = `Forbidden: changing ${change} requires ${needed} permission: ${forbiddenMessage(checks[0])}`;
      problems.push({ type: "FieldValueForbidden", field, message });
    }
    return problems.length === 0 ? undefined : invalid(request.kind, request.name, problems);
  };
  return {
    name: "ClaimStatusAuthorization",
    validate: (request) => {
      const { kind, subresource } = request;
      const applies =
        subresource === "status" && kind.resource === "resourceclaims" && kind.group === "resource.k8s.io";
      return applies ? authorize(request) : undefined;
    },
  };
}

function requirementsOf({
  object,
  old,
  user,
  kind,
  namespace,
  verb = "update",
}: AdmissionRequest): readonly Requirement[] {
  const onClaims = { user, group: kind.group, version: kind.version, resource: kind.resource };
  const requirements: Requirement[] = [];
  if (!jsonEqual(bindingOf(object), bindingOf(old))) {
    const check = resourceAttributes({ ...onClaims, verb, subresource: "binding" });
    requirements.push({
      field: "status.allocation",
      change: "status.allocation or status.reservedFor",
      checks: [check],
    });
  }
  const node = allocatedNodeOf(object);
  const isOnNode = node !== undefined && node === associatedNodeOf(user);
  for (const name of changedDrivers(object, old)) {
    const check = (prefix: string): Attributes =>
      resourceAttributes({ ...onClaims, verb: `${prefix}:${verb}`, subresource: "driver", namespace, name });
    const checks: Requirement["checks"] = isOnNode
      ? [check("associated-node"), check("arbitrary-node")]
      : [check("arbitrary-node")];
    requirements.push({ field: "status.devices", change: "status.devices", checks });
  }
  return requirements;
}

function bindingOf(claim: KubeObject | undefined): unknown {
  return [childAt(claim, "status", "allocation"), objectsAt(claim, "status", "reservedFor")];
}

/** Releasing a claim drops the status of its devices, which is no change by a driver. */
function changedDrivers(claim: KubeObject, old: KubeObject | undefined): readonly string[] {
  const isReleased =
    childAt(claim, "status", "allocation") === undefined && childAt(old, "status", "allocation") !== undefined;
  const now = objectsAt(claim, "status", "devices");
  const before = isReleased ? [] : objectsAt(old, "status", "devices");
  const changed = [
    ...now.filter((device) => !before.some((other) => jsonEqual(device, other))),
    ...before.filter((device) => !now.some((other) => jsonEqual(device, other))),
  ];
  return [...new Set(changed.map((device) => stringAt(device, "driver")))].sort();
}

/** The node of a claim whose allocation selects exactly one, by its name. */
function allocatedNodeOf(claim: KubeObject): string | undefined {
  const [term, ...otherTerms] = objectsAt(claim, "status", "allocation", "nodeSelector", "nodeSelectorTerms");
  const [field, ...otherFields] = objectsAt(term, "matchFields");
  const [node, ...otherNodes] = stringsAt(field, "values");
  const others = [...otherTerms, ...otherFields, ...otherNodes, ...objectsAt(term, "matchExpressions")];
  const isByName = stringAt(field, "key") === "metadata.name" && stringAt(field, "operator") === "In";
  return isByName && others.length === 0 ? node : undefined;
}
