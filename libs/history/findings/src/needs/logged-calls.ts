// Connects a logged error about a call with what is wrong in the cluster: the setting, the Service, DNS or a policy.
import { objectsAt, textAt } from "@keelson/api";
import type { Cluster } from "../cluster/cluster.ts";
import { displayName, type Found, refKey } from "../cluster/object-ref.ts";
import { isPodHealthy } from "../cluster/pods.ts";
import { podsBehind, selects } from "../cluster/services.ts";
import { settingsOf } from "../cluster/settings.ts";
import { podsOf, topWorkloadsIn } from "../cluster/workloads.ts";
import { recentErrorMs } from "../limits.ts";
import { type Line, linesOf, podsLogging, quoted } from "../logs/lines.ts";
import { likelyTarget, type Target, targetIn } from "../logs/targets.ts";
import { type Context, type Problem, problemsOf } from "../rule.ts";
import { callProblems, callsOf } from "./calls.ts";
import { loopbackCall, proxyProblems, staleAddressProblem, unpublishedPeers } from "./client-settings.ts";
import { clientFault, type Sample } from "./comparison.ts";
import { credentialProblem } from "./credentials.ts";
import { dnsFaults, dnsService } from "./dns.ts";
import { networkAgentProblems } from "./network-agents.ts";
import { closedEgress } from "./network-policy.ts";
import { isDoubtful, undeclaredPort } from "./ports.ts";
import { portOf } from "./service.ts";

/** A line that reports an error, among the lines of its log. */
export type Sighting = { readonly line: Line; readonly lines: readonly Line[] };

/** The host that a logged error is about. A stack trace often has the error in one line and the host in another. */
export function targetOf({ cluster }: Context, pod: Found, { line, lines }: Sighting): Target | undefined {
  const index = lines.findLastIndex(({ text }) => text === line.text);
  const near = lines.slice(Math.max(0, index - 3), index + 3).filter(({ level }) => level !== "routine");
  for (const one of [line, ...near]) {
    const target = targetIn(cluster, pod, one);
    if (target !== undefined) return target;
  }
  const isAboutLogin = line.kind === "credentials" || line.kind === "connections-exhausted";
  if (!isAboutLogin) return undefined;
  return likelyTarget(cluster, pod) ?? (line.kind === "credentials" ? undefined : exhaustedServer(cluster, pod));
}

/** The one server of which the other pods of a namespace say that it has no connection left. */
function exhaustedServer(cluster: Cluster, { ref: { namespace } }: Found): Target | undefined {
  return cluster.once(exhaustedServer, namespace, () => {
    const targets = podsLogging(cluster, namespace, "connections-exhausted").flatMap(
      (pod) => likelyTarget(cluster, pod) ?? [],
    );
    const [first] = targets;
    return first && targets.every(({ host }) => host === first.host) ? { ...first, address: undefined } : undefined;
  });
}

/** The problems that a pod's logged error about a call shows. They are on its workload, and quote the line. */
export function loggedCallProblems(context: Context, pod: Found, sighting: Sighting): readonly Problem[] {
  const { line } = sighting;
  const target = targetOf(context, pod, sighting) ?? unnamedTarget(context, pod, line);
  const next = ["logs", pod.ref.name, "--all-containers", "--tail=50"];
  return problemsBehind(context, pod, { line, target }).map((problem) => ({
    next,
    ...problem,
    severity: "failing",
    detail: line.text,
    evidence: [quoted(pod.ref, line), ...(problem.evidence ?? [])],
    // Only the log shows that a missing Service is needed.
    causes: (problem.causes ?? []).map((cause) =>
      cause.reason === "NotFound" ? { ...cause, evidence: [quoted(pod.ref, line)] } : cause,
    ),
  }));
}

/** The host that an error is probably about although it names none. */
function unnamedTarget(context: Context, pod: Found, { kind, text }: Line): Target | undefined {
  if (kind === "connect")
    return /\b(?:localhost|\d+\.\d+\.\d+\.\d+)[:)]/.test(text) ? undefined : driverTarget(context, pod);
  const [only, other] =
    kind === "dns" ? callsOf(context, pod).filter(({ service }) => context.cluster.isMissing(service)) : [];
  return other === undefined ? only : undefined;
}

/** The Service that a driver's failed connection is probably about, with the port that a variable for it sets. */
function driverTarget({ cluster }: Context, pod: Found): Target | undefined {
  const target = likelyTarget(cluster, pod);
  if (target?.isSaid !== true) return undefined;
  const words = target.host.toUpperCase().split("-");
  const setting = settingsOf(cluster, pod).find(({ name }) => words.some((word) => name.endsWith(`${word}_PORT`)));
  const port = Number(setting?.field.value);
  if (setting === undefined || !Number.isInteger(port)) return target;
  return { ...target, port, address: { host: target.host, port, field: setting.field, isBulk: false } };
}

type Failure = { readonly line: Line; readonly target: Target | undefined };

function problemsBehind(context: Context, pod: Found, failure: Failure): readonly Problem[] {
  const { line, target } = failure;
  const own = callerPart(context, pod, target);
  const service = target?.service && context.cluster.get(target.service);
  const server = service ? displayName(service.ref) : (target?.host ?? "a server");
  switch (line.kind) {
    case "credentials":
      return [credentialProblem(context, pod, service)];
    case "tls":
      return [
        { ...own, reason: "CertificateInvalid", summary: `cannot verify the certificate of ${target?.host ?? server}` },
      ];
    case "connections-exhausted": {
      const causes = service ? [{ ...exhaustion(service, { pod, line }), isInferred: target?.isGuessed ?? false }] : [];
      return [
        {
          ...own,
          reason: "ConnectionsExhausted",
          summary: `is refused by ${server}, which has no connection left`,
          causes,
        },
      ];
    }
    case "dns":
      return lookupProblems(context, pod, failure);
    default:
      return target === undefined
        ? loopbackCall(context, pod, line.text)
        : connectionProblems(context, pod, { line, target });
  }
}

function callerPart(
  { cluster }: Context,
  pod: Found,
  target: Target | undefined,
): Pick<Problem, "ref" | "part" | "field" | "facts"> {
  const { ref } = cluster.workloadOf(pod);
  return target === undefined
    ? { ref }
    : { ref, part: target.host, field: target.address?.field, facts: { host: target.host } };
}

/** What the objects show to be wrong with a call that is seen to fail. */
function knownProblems(context: Context, pod: Found, target: Target | undefined): readonly Problem[] {
  const call = target?.service && { ...target, service: target.service };
  return call === undefined ? [] : callProblems(context, pod, { call, isSeenFailing: true });
}

/** Whether a Service selects the pod. Then it has no ready pod because of this one, and not the other way round. */
function isOwn(pod: Found, service: Found | undefined): service is Found {
  return service?.ref.namespace === pod.ref.namespace && selects(service.object, pod.object);
}

function lookupProblems(context: Context, pod: Found, { line, target }: Failure): readonly Problem[] {
  const own = callerPart(context, pod, target);
  const faults = dnsFaults(context, pod);
  if (faults.length > 0)
    return [{ ref: own.ref, reason: "DnsFailure", summary: "cannot look up the names that it calls", causes: faults }];
  const service = target?.service && context.cluster.get(target.service);
  if (isOwn(pod, service)) return unpublishedPeers(service);
  const known = knownProblems(context, pod, target);
  if (known.length > 0) return known;
  // If the name is right, the fault is with the resolver, although its pods are ready.
  const isNameRight = target?.service !== undefined && context.cluster.peek(target.service) !== undefined;
  const causes = isNameRight && context.cluster.peek(dnsService) !== undefined ? [resolverFault(pod, line)] : [];
  return [{ ...own, reason: "DnsFailure", summary: `cannot resolve ${target?.host ?? "a name"}`, causes }];
}

function connectionProblems(
  context: Context,
  pod: Found,
  { line, target }: Failure & { target: Target },
): readonly Problem[] {
  if (target.isFreeClusterIp === true) return [staleAddressProblem(context, pod, target.host)];
  const service = target.service && context.cluster.get(target.service);
  const isPeer: boolean = isOwn(pod, service);
  if (isPeer) return [];
  const known = knownProblems(context, pod, target);
  const proxied = known.length === 0 && service !== undefined ? proxyProblems(context, pod, target.host) : [];
  if (known.length + proxied.length > 0) return [...known, ...proxied];
  const address = `${target.host}${target.port === undefined ? "" : `:${target.port}`}`;
  const summary = line.kind === "connect" ? `cannot connect to ${address}` : `gets errors or no answer from ${address}`;
  const outside = line.kind === "connect" ? closedEgress(context, pod.object) : [];
  const causes = service === undefined ? outside : refusalsOf(context, service, { pod, line, target });
  const own = { ...callerPart(context, pod, target), reason: "CallsFail", summary } as const;
  const isUnexplained = causes.some((cause) => cause.reason === "CallsFail" && cause.causes?.length === 0);
  if (service === undefined || line.kind !== "connect" || !isUnexplained) return [{ ...own, causes }];
  // `knownProblems` has compared the port with the Service's, unless that is headless.
  const isAddressKnown = target.port !== undefined && portOf(service.object, target.port) !== undefined;
  return [
    {
      ...own,
      ...(clientFault(context, service, { ...clientsOf(context, service, pod), isAddressKnown }) ?? { causes }),
    },
  ];
}

function exhaustion({ ref }: Found, { pod, line }: { readonly pod: Found; readonly line: Line }): Problem {
  const summary = "has reached its limit of connections";
  return { ref, reason: "ConnectionsExhausted", summary, detail: line.text, evidence: [quoted(pod.ref, line)] };
}

function resolverFault(pod: Found, line: Line): Problem {
  const words = { summary: "does not resolve the name of a Service that exists", detail: line.text };
  return { ref: dnsService, reason: "DnsFailure", ...words, evidence: [quoted(pod.ref, line)], isInferred: true };
}

/** Why a Service that looks healthy takes no connections. Its callers share this finding. */
function refusalsOf(
  context: Context,
  service: Found,
  { pod, line, target }: Failure & { pod: Found },
): readonly Problem[] {
  const ready = podsBehind(context.cluster, service).filter(({ object }) => isPodHealthy(object));
  const [backend] = ready;
  // Its pods fail too, and wait for this caller. The Service is reported through them.
  if (backend === undefined && podsBehind(context.cluster, service).length > 0) return [];
  const ports = objectsAt(service.object, "spec", "ports");
  const port = ports.length === 1 ? ports[0] : portOf(service.object, target?.port ?? 0);
  const evidence = [quoted(pod.ref, line)];
  const isRefused = line.kind === "connect";
  if (isRefused && backend !== undefined && port !== undefined && isDoubtful(context, { service, port, pod: backend }))
    return [{ ...undeclaredPort({ service, port, pod: backend }), evidence }];
  const isolation = backend === undefined ? closedEgress(context, pod.object) : [];
  if (isolation.length > 0) return isolation;
  const agents = isRefused ? networkAgentProblems(context, textAt(pod.object, "spec", "nodeName")) : [];
  if (agents.length > 0) return agents;
  const what = isRefused ? "takes no connections" : "answers with errors or not in time";
  const summary = backend === undefined ? `leads to a host that ${what}` : `${what}, although its pods are ready`;
  const causes = problemsOf(context, ready).slice(0, 1);
  return [{ ref: service.ref, reason: "CallsFail", summary, detail: line.text, evidence, causes, isInferred: true }];
}

/** The clients of a Service in a pod's namespace whose logs were read, by whether they fail to connect to it. */
function clientsOf(context: Context, service: Found, pod: Found): Sample {
  const { cluster } = context;
  const isIt = (target: Pick<Target, "service"> | undefined): boolean =>
    target?.service !== undefined && refKey(target.service) === refKey(service.ref);
  const { failing, working } = cluster.once(service, `clients in ${pod.ref.namespace}`, () => {
    const logsOf = ({ ref }: Found) => cluster.logsOf(ref).map((log) => linesOf(cluster, ref, log) ?? []);
    const fails = (one: Found): boolean =>
      logsOf(one).some((lines) =>
        lines
          .filter(
            ({ kind, atMs = cluster.nowMs }) =>
              kind === "connect" && (!isPodHealthy(one.object) || cluster.nowMs - atMs < recentErrorMs),
          )
          .some((line) => isIt(targetOf(context, one, { line, lines }) ?? unnamedTarget(context, one, line))),
      );
    const others = topWorkloadsIn(cluster, pod.ref.namespace)
      .flatMap((workload) => podsOf(cluster, workload))
      .filter((one) => logsOf(one).length > 0 && !isOwn(one, service));
    const callers = others.filter(
      (one) =>
        isPodHealthy(one.object) && callsOf(context, one).some((call) => isIt(call) && call.address?.isBulk === false),
    );
    return { failing: others.filter(fails), working: callers.filter((one) => !fails(one)) };
  });
  return { failing: [pod, ...failing], working: working.filter((one) => one !== pod) };
}
