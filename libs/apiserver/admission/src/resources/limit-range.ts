// LimitRanger: applies default requests and limits, and enforces a namespace's constraints on containers, pods and
// claims. Messages are upstream's.
import {
  compareQuantity,
  type Container,
  formatQuantity,
  type LimitRange,
  type LimitRangeItem,
  type PersistentVolumeClaim,
  type Pod,
  type Quantity,
} from "@keelson/api";
import { type Amounts, amountsOf, podAmounts } from "./amounts.ts";

const annotation = "kubernetes.io/limit-ranger";

/** The pod with the defaults of all `ranges`; an annotation says what was set. */
export function withDefaultResources(pod: Pod, ranges: readonly LimitRange[]): Pod {
  return ranges.reduce(withDefaultsOf, pod);
}

function withDefaultsOf(pod: Pod, range: LimitRange): Pod {
  const limits = (range.spec?.limits ?? []).filter(({ type }) => type === "Container");
  const defaults = {
    requests: Object.assign({}, ...limits.map((limit) => limit.defaultRequest)) as Record<string, string>,
    limits: Object.assign({}, ...limits.map((limit) => limit.default)) as Record<string, string>,
  };
  const said: string[] = [];
  const fill = (container: Container, what: string): Container => {
    const resources: Record<string, unknown> = { ...container.resources };
    for (const [kind, word] of [
      ["requests", "request"],
      ["limits", "limit"],
    ] as const) {
      const own = container.resources?.[kind] ?? {};
      const missing = Object.keys(defaults[kind]).filter((name) => own[name] === undefined);
      if (missing.length === 0) continue;
      resources[kind] = { ...defaults[kind], ...own };
      said.push(`${missing.sort().join(", ")} ${word} for ${what} ${container.name}`);
    }
    return { ...container, resources };
  };
  const containers = (pod.spec?.containers ?? []).map((container) => fill(container, "container"));
  const initContainers = (pod.spec?.initContainers ?? []).map((container) => fill(container, "init container"));
  if (said.length === 0 || pod.spec === undefined) return pod;
  const annotations = { ...pod.metadata.annotations, [annotation]: `LimitRanger plugin set: ${said.join("; ")}` };
  return {
    ...pod,
    metadata: { ...pod.metadata, annotations },
    spec: { ...pod.spec, containers, ...(initContainers.length === 0 ? {} : { initContainers }) },
  };
}

type Asked = { readonly requests: Amounts; readonly limits: Amounts };

/** Why a pod is outside of a range; empty when it is inside. */
export function podRangeProblems(pod: Pod, range: LimitRange): readonly string[] {
  const containers = [...(pod.spec?.containers ?? []), ...(pod.spec?.initContainers ?? [])];
  return (range.spec?.limits ?? []).flatMap((limit) => {
    if (limit.type === "Pod")
      return problemsOf(limit, { requests: podAmounts(pod.spec, "requests"), limits: podAmounts(pod.spec, "limits") });
    if (limit.type !== "Container") return [];
    return containers.flatMap(({ resources }) =>
      problemsOf(limit, { requests: amountsOf(resources?.requests), limits: amountsOf(resources?.limits) }),
    );
  });
}

/** Why a claim is outside of a range. Only what it requests counts. */
export function claimRangeProblems(claim: PersistentVolumeClaim, range: LimitRange): readonly string[] {
  const requests = amountsOf(claim.spec?.resources?.requests);
  return (range.spec?.limits ?? [])
    .filter(({ type }) => type === "PersistentVolumeClaim")
    .flatMap(({ type, min, max }) => [
      ...each(min, (name, bound) => {
        const text = `minimum ${name} usage per ${type} is ${formatQuantity(bound)}`;
        const asked = requests.get(name);
        if (asked === undefined) return `${text}.  No request is specified`;
        return compareQuantity(asked, bound) < 0 ? `${text}, but request is ${formatQuantity(asked)}` : undefined;
      }),
      ...each(max, (name, bound) => {
        const text = `maximum ${name} usage per ${type} is ${formatQuantity(bound)}`;
        const asked = requests.get(name);
        if (asked === undefined) return `${text}.  No request is specified`;
        return compareQuantity(asked, bound) > 0 ? `${text}, but request is ${formatQuantity(asked)}` : undefined;
      }),
    ]);
}

function problemsOf(limit: LimitRangeItem, asked: Asked): readonly string[] {
  const { type } = limit;
  return [
    ...each(limit.min, (name, bound) => belowMin(type, name, bound, asked)),
    ...each(limit.max, (name, bound) => aboveMax(type, name, bound, asked)),
    ...each(limit.maxLimitRequestRatio, (name, bound) => aboveRatio(type, name, bound, asked)),
  ];
}

function each(
  bounds: Readonly<Record<string, string>> | undefined,
  check: (name: string, bound: Quantity) => string | undefined,
): readonly string[] {
  return [...amountsOf(bounds)].flatMap(([name, bound]) => check(name, bound) ?? []);
}

function belowMin(type: string, name: string, bound: Quantity, { requests, limits }: Asked): string | undefined {
  const text = `minimum ${name} usage per ${type} is ${formatQuantity(bound)}`;
  const [request, limit] = [requests.get(name), limits.get(name)];
  if (request === undefined) return `${text}.  No request is specified`;
  if (compareQuantity(request, bound) < 0) return `${text}, but request is ${formatQuantity(request)}`;
  return limit !== undefined && compareQuantity(limit, bound) < 0
    ? `${text}, but limit is ${formatQuantity(limit)}`
    : undefined;
}

function aboveMax(type: string, name: string, bound: Quantity, { requests, limits }: Asked): string | undefined {
  const text = `maximum ${name} usage per ${type} is ${formatQuantity(bound)}`;
  const [request, limit] = [requests.get(name), limits.get(name)];
  if (limit === undefined) return `${text}.  No limit is specified`;
  if (compareQuantity(limit, bound) > 0) return `${text}, but limit is ${formatQuantity(limit)}`;
  return request !== undefined && compareQuantity(request, bound) > 0
    ? `${text}, but request is ${formatQuantity(request)}`
    : undefined;
}

function aboveRatio(type: string, name: string, bound: Quantity, { requests, limits }: Asked): string | undefined {
  const text = `${name} max limit to request ratio per ${type} is ${formatQuantity(bound)}`;
  const [request, limit] = [requests.get(name), limits.get(name)];
  if (request === undefined || request.nanos === 0n) return `${text}, but no request is specified or request is 0`;
  if (limit === undefined || limit.nanos === 0n) return `${text}, but no limit is specified or limit is 0`;
  const ratio = Number(limit.nanos) / Number(request.nanos);
  return ratio * 1e9 > Number(bound.nanos) ? `${text}, but provided ratio is ${ratio.toFixed(6)}` : undefined;
}
