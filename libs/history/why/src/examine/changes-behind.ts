// Asks a cluster's history for the change behind each root cause. The history reads no logs and may hold fewer rules,
// so its problems are matched with the root cause first, and then with what follows from it.
import { AppError, shellWord } from "@keelson/base";
import { inParallel, type Query } from "@keelson/control";
import type { Finding, Reason } from "@keelson/findings";
import { isResource, keyOfRef, type ObjectRef, resourceName } from "@keelson/history";
import type { HistoryClient } from "@keelson/history/client";
import type { Verdict } from "../diagnosis/verdict.ts";
import { namesChange, rootsFirst, type ExplainedFinding } from "../diagnosis/explained-finding.ts";
import { historyQueriesMax, listsAtOnce, saidLengthMax } from "./limits.ts";
import type { Chain } from "./root-causes.ts";

/** The verdicts of the first chains, in their order. A history that fails costs the verdict, and not the finding. */
export function changesBehind(
  history: HistoryClient,
  chains: readonly Chain[],
  until: number | undefined,
): Promise<readonly (Verdict | undefined)[]> {
  const verdictOf = async (chain: Chain): Promise<Verdict | undefined> => {
    const said = logLineOf(chain)?.slice(0, saidLengthMax).toWellFormed();
    const verdicts: Verdict[] = [];
    for (const ref of subjectsOf(chain)) {
      verdicts.push(...matching(await explainFindings(history, ref, { until, said }), chain));
      if (verdicts.some(namesChange)) break;
    }
    return (
      verdicts.find(({ change }) => change !== undefined) ??
      verdicts.find(namesChange) ??
      verdicts.find(({ lastHealthy, unseen }) => lastHealthy !== undefined || unseen !== undefined)
    );
  };
  return inParallel(chains.slice(0, historyQueriesMax), verdictOf, listsAtOnce);
}

/** What only the past shows about a Service in which the model finds no fault: a port on which it once agreed with its pods. */
export async function findingsFromPast(
  history: HistoryClient,
  ref: ObjectRef,
  until: number | undefined,
): Promise<readonly Finding[]> {
  const findings = isResource(ref, "services") ? await explainFindings(history, ref, { until }) : [];
  return findings
    .filter(({ reason }) => reason === "PortNotServed")
    .map(({ object, reason, summary, detail, sinceMs }) => ({
      ...{ id: `${keyOfRef(ref)} ${reason}`, ref, owner: ref, object, reason, summary, detail, sinceMs },
      ...{ severity: "failing", field: undefined, evidence: [], facts: {}, causes: [], effects: [] },
      ...{ isInferred: true, similar: 0, next: `kubectl describe ${shellWord(object)} -n ${shellWord(ref.namespace)}` },
    }));
}

function logLineOf({ root, effects }: Chain): string | undefined {
  return [root, ...effects].flatMap(({ evidence }) => evidence).find(({ source }) => source === "log")?.text;
}

/** The root's own workload, and then the first that suffers: a Secret that lacks a key has no problem of its own. */
function subjectsOf({ root, effects }: Chain): readonly ObjectRef[] {
  const others = effects.filter(({ owner }) => keyOfRef(owner) !== keyOfRef(root.owner));
  const victim =
    others.find(({ ref, reason }) => ref.resource === "pods" || reason === "CannotCreatePods") ?? others[0];
  return victim === undefined ? [root.owner] : [root.owner, victim.owner];
}

async function explainFindings(
  history: HistoryClient,
  ref: ObjectRef,
  parameters: Query,
): Promise<readonly ExplainedFinding[]> {
  const query = { object: `${resourceName(ref)}/${ref.name}`, namespace: ref.namespace, ...parameters };
  try {
    return (await history.get<{ readonly waits: readonly ExplainedFinding[] }>("diagnoses", query)).waits;
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    return [];
  }
}

/** Where a log explains a failure, the history sees no more than one of these. */
const unexplained: ReadonlySet<Reason> = new Set(["LogsErrors", "ContainerExited", "ContainerNotReady"]);

/** The verdicts about the chain's findings, the root's first. */
function matching(findings: readonly ExplainedFinding[], chain: Chain): readonly Verdict[] {
  const all = rootsFirst(findings);
  const matched = [chain.root, ...chain.effects].flatMap((finding) => {
    const same = all.filter((explained) => isSame(explained, finding));
    return same.find(({ ref }) => ref.name === finding.ref.name) ?? same.slice(0, 1);
  });
  const behindLog = logLineOf(chain) === undefined ? [] : all.filter(({ reason }) => unexplained.has(reason));
  // Only the history knows which controller added a finalizer, and so whose problems keep it there.
  const behindFinalizer = matched.flatMap((explained) =>
    explained.reason === "Finalizer" ? rootsFirst(explained.waits) : [],
  );
  return [...matched, ...behindFinalizer, ...behindLog].map(({ change, evidence, suspects, lastHealthy, unseen }) => ({
    change,
    evidence,
    suspects,
    lastHealthy,
    ...(unseen && { unseen }),
  }));
}

/** Each side lets one pod stand for those with the same problem, and they need not choose the same. */
function isSame(explained: ExplainedFinding, { ref, reason }: Finding): boolean {
  const arePods =
    explained.ref.resource === "pods" && ref.resource === "pods" && explained.ref.namespace === ref.namespace;
  const isSameReason = explained.reason === reason || (explained.reason === "Deleted" && reason === "NotFound");
  return isSameReason && (arePods || keyOfRef(explained.ref) === keyOfRef(ref));
}
