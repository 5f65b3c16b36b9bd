// Reads a namespace's Pod Security labels and evaluates pods against them.
import type { FieldProblem } from "@keelson/api";
import { baselineControls } from "./baseline.ts";
import { restrictedControls } from "./restricted.ts";
import type { SecuredPod, Violation } from "./subject.ts";

export type SecurityLevel = "privileged" | "baseline" | "restricted";

/** A level at a version of the policy; `minor` is undefined for "latest". */
export type SecurityPolicy = { readonly level: SecurityLevel; readonly minor: number | undefined };

export type SecurityPolicies = {
  readonly enforce: SecurityPolicy;
  readonly audit: SecurityPolicy;
  readonly warn: SecurityPolicy;
};

const levels: readonly string[] = ["privileged", "baseline", "restricted"] satisfies readonly SecurityLevel[];
const prefix = "pod-security.kubernetes.io/";

const privileged: SecurityPolicy = { level: "privileged", minor: undefined };

/** Parses a namespace's labels. An invalid level means "restricted" for enforce, and is ignored for warn and audit. */
export function securityPoliciesOf(
  labels: Readonly<Record<string, string>> | undefined,
  defaults: SecurityPolicies = { enforce: privileged, audit: privileged, warn: privileged },
): {
  readonly policies: SecurityPolicies;
  readonly problems: readonly FieldProblem[];
} {
  const problems: FieldProblem[] = [];
  const read = (mode: string, otherwise: SecurityPolicy): SecurityPolicy => {
    const [level, version] = [labels?.[prefix + mode], labels?.[`${prefix}${mode}-version`]];
    const isLevel = level === undefined || levels.includes(level);
    if (!isLevel) problems.push(invalidLabel(prefix + mode, level, `must be one of ${levels.join(", ")}`));
    const [, minor] = /^v1\.(0|[1-9]\d{0,3})$/.exec(version ?? "") ?? [];
    if (version !== undefined && version !== "latest" && minor === undefined)
      problems.push(invalidLabel(`${prefix}${mode}-version`, version, 'must be "latest" or "v1.x"'));
    return {
      level:
        level === undefined
          ? otherwise.level
          : isLevel
            ? (level as SecurityLevel)
            : mode === "enforce"
              ? "restricted"
              : "privileged",
      minor: version === undefined ? otherwise.minor : minor === undefined ? undefined : Number(minor),
    };
  };
  const enforce = read("enforce", defaults.enforce);
  // The warn level defaults to the enforce level, unless its own default is stricter.
  const isEnforced = levels.includes(labels?.[`${prefix}enforce`] ?? "") && labels?.[`${prefix}warn`] === undefined;
  const audit = read("audit", defaults.audit);
  const warn = read(
    "warn",
    isEnforced && levels.indexOf(enforce.level) >= levels.indexOf(defaults.warn.level) ? enforce : defaults.warn,
  );
  return { policies: { enforce, audit, warn }, problems };
}

function invalidLabel(key: string, value: string, why: string): FieldProblem {
  return {
    type: "FieldValueInvalid",
    field: `metadata.labels[${key}]`,
    message: `Invalid value: ${JSON.stringify(value)}: ${why}`,
  };
}

/** `restricted:latest`, `baseline:v1.29`. */
export function formatSecurityPolicy({ level, minor }: SecurityPolicy): string {
  return `${level}:${minor === undefined ? "latest" : `v1.${minor}`}`;
}

/** The pod's violations of the policy, baseline first. `latest` is the newest policy minor version. */
export function securityViolations(pod: SecuredPod, policy: SecurityPolicy, latest: number): readonly Violation[] {
  if (policy.level === "privileged") return [];
  const minor = Math.min(policy.minor ?? latest, latest);
  const stricter = policy.level === "restricted" ? restrictedControls.filter(({ since = 0 }) => since <= minor) : [];
  const replaced = new Set(stricter.flatMap(({ replaces = [] }) => replaces));
  const basic = baselineControls.filter(({ id, since = 0 }) => since <= minor && !replaced.has(id));
  return [...basic, ...stricter].flatMap((control) => control.check(pod, minor) ?? []);
}

/** `privileged (container "a" must not …), host namespaces (hostPID=true)`. */
export function describeViolations(violations: readonly Violation[]): string {
  return violations.map(({ reason, detail }) => `${reason} (${detail})`).join(", ");
}
