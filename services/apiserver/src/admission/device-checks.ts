// The checks of dynamic resource allocation that need more than the object: device selectors must compile, and admin
// access needs a label on the namespace. What the stored object already has is not checked again. Also dates
// a DeviceTaintRule's new effect, which needs a clock.
import { deviceSelectorProblem } from "@keelson/admission";
import {
  childAt,
  type FieldProblem,
  formatTime,
  invalid,
  type JsonObject,
  type KubeObject,
  objectsAt,
  stringAt,
} from "@keelson/api";
import type { Clock } from "@keelson/ports";
import { withField } from "@keelson/rest";
import type { Lookup } from "../storage/lookup.ts";
import { type AdmissionPlugin, type AdmissionRequest, unchanged } from "./admission.ts";

const adminAccessLabel = "resource.kubernetes.io/admin-access";

type Located = readonly [path: string, value: JsonObject | undefined];

export function deviceChecks(lookup: Lookup, clock: Clock): AdmissionPlugin {
  return {
    name: "DeviceChecks",
    mutate: (request) =>
      request.kind.resource === "devicetaintrules" && request.kind.group === "resource.k8s.io"
        ? { ok: true, value: withTimeOfEffect(request, clock) }
        : unchanged(request),
    validate: ({ kind, name, namespace, operation, object, old }) => {
      if (kind.group !== "resource.k8s.io" || operation === "DELETE") return undefined;
      const stored = new Set(expressionsOf(old).map(([, expression]) => expression));
      const problems = expressionsOf(object).flatMap(([field, expression]): FieldProblem[] => {
        const problem = stored.has(expression) ? undefined : deviceSelectorProblem(expression);
        if (problem === undefined) return [];
        return [
          { type: "FieldValueInvalid", field, message: `Invalid value: ${JSON.stringify(expression)}: ${problem}` },
        ];
      });
      const [field] = adminAccessPaths(object).filter((path) => !adminAccessPaths(old).includes(path));
      if (field === undefined) return problems.length === 0 ? undefined : invalid(kind, name, problems);
      return lookup.get(`/registry/namespaces/${namespace}`).then((found) => {
        const message = `Forbidden: admin access to devices requires the \`${adminAccessLabel}: true\` label on the containing namespace`;
        if (found?.metadata.labels?.[adminAccessLabel] !== "true")
          problems.push({ type: "FieldValueForbidden", field, message });
        return problems.length === 0 ? undefined : invalid(kind, name, problems);
      });
    },
  };
}

/** Tolerations count from `timeAdded`, so a new effect starts them again, unless the client chose another time. */
function withTimeOfEffect({ object, old }: AdmissionRequest, clock: Clock): KubeObject {
  const taint = childAt(object, "spec", "taint");
  const before = childAt(old, "spec", "taint");
  if (taint === undefined || before === undefined || taint["effect"] === before["effect"]) return object;
  if ((taint["timeAdded"] ?? before["timeAdded"]) !== before["timeAdded"]) return object;
  return withField(object, "spec", {
    ...childAt(object, "spec"),
    taint: { ...taint, timeAdded: formatTime(clock.wallMs()) },
  });
}

function itemsAt([path, value]: Located, field: string): Located[] {
  return objectsAt(value, field).map((item, i) => [`${path}.${field}[${i}]`, item]);
}

/** The requests of a claim or a claim template. */
function requestsOf(object: KubeObject | undefined): Located[] {
  const spec = childAt(object, "spec");
  const template = childAt(spec, "spec");
  return itemsAt(
    [template === undefined ? "spec.devices" : "spec.spec.devices", childAt(template ?? spec, "devices")],
    "requests",
  );
}

function expressionsOf(object: KubeObject | undefined): (readonly [path: string, expression: string])[] {
  const selecting = requestsOf(object).flatMap((request): Located[] => [
    [`${request[0]}.exactly`, childAt(request[1], "exactly")],
    ...itemsAt(request, "firstAvailable"),
  ]);
  return [["spec", childAt(object, "spec")] as const, ...selecting]
    .flatMap((owner) => itemsAt(owner, "selectors"))
    .map(([path, selector]) => [`${path}.cel.expression`, stringAt(selector, "cel", "expression")]);
}

/** The paths are upstream's, which leave out `exactly` and the template's second `spec`. */
function adminAccessPaths(object: KubeObject | undefined): string[] {
  const allocated = childAt(object, "status", "allocation", "devices");
  return [...requestsOf(object), ...itemsAt(["status.allocation.devices", allocated], "results")]
    .filter(([, value]) => (childAt(value, "exactly") ?? value)?.["adminAccess"] === true)
    .map(([path]) => `${path.replace("spec.spec.", "spec.")}.adminAccess`);
}
