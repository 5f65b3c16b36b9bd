// Explains what is wrong with an object. The model of findings says what that is, and this adds the change behind each
// finding, and what only a history can know: that a missing object was deleted, and when a failure began.
import { textAt } from "@keelson/api";
import { type Finding, isResource, templatePathOf } from "@keelson/findings";
import { builtinRef, displayName, type Found, keyOfRef, type ObjectRef, plainRef, type Reader } from "@keelson/history";
import { withDoubt } from "./doubt.ts";
import { examine } from "./examine.ts";
import { whoDeleted, whoSet } from "./fields.ts";
import { whyFinalizerStays } from "./finalizers.ts";
import { readyTimelineOf, timelineOf } from "./last-healthy.ts";
import { diagnosesMax, findingDepthMax, findingsMax, findingsPerObjectMax } from "./limits.ts";
import type { RunFailure } from "./run-dependencies.ts";
import { portOnceServed } from "./services.ts";
import { type Behind, rankSuspects } from "./suspects.ts";
import { noVerdict, type Verdict, withUnseen } from "./verdict.ts";
import { type Placed, type Search, searchFor } from "./verdicts.ts";
import { namesChange, rootsFirst, type ExplainedFinding } from "./explained-finding.ts";
import { WhatIf } from "./what-if.ts";
import { type Subject, subjectOf } from "./workload.ts";

/**
 * The problems of an object, each with those that it follows from. `said` is a line of a container's log that the caller
 * has read, or empty.
 */
export async function explainFindings(reader: Reader, subject: Found, said = ""): Promise<readonly ExplainedFinding[]> {
  const explainer = new Explainer(reader, said);
  const findings = await explainer.explainFindings(subject.ref);
  const isExplained =
    said === "" ||
    rootsFirst(findings).some((explained) => isResource(explained.ref, "pods") && namesChange(explained));
  return withDoubt(
    isExplained ? findings : [...findings, ...(await explainer.explainLog(subject))],
    reader.lastUnordered,
  );
}

type FindingParts = Partial<ExplainedFinding> & Pick<ExplainedFinding, "ref" | "reason" | "summary">;

class Explainer {
  readonly reader: Reader;
  readonly present: WhatIf;
  readonly #said: string;
  /** The problems of each object that was asked about. They are empty while that object is being explained. */
  readonly #byObject = new Map<string, readonly ExplainedFinding[]>();
  /** By a finding's identity, its explanation without those below it. */
  readonly #byFinding = new Map<string, ExplainedFinding>();
  #searches = 0;
  #findingCount = 0;

  constructor(reader: Reader, said: string) {
    this.reader = reader;
    this.present = new WhatIf(reader);
    this.#said = said;
  }

  async explainFindings(ref: ObjectRef): Promise<readonly ExplainedFinding[]> {
    const known = this.#byObject.get(keyOfRef(ref));
    if (known !== undefined) return known;
    this.#byObject.set(keyOfRef(ref), []);
    const { findings, subject } = await examine(this.present, ref);
    const byId = new Map(findings.map((finding) => [finding.id, finding]));
    const tree = await this.#treeOf(subject, [], byId);
    const port = tree.length === 0 && isResource(ref, "services") ? await portOnceServed(this, ref) : undefined;
    const all = port === undefined ? tree : [explainedFinding({ ref, reason: "PortNotServed", ...port })];
    this.#byObject.set(keyOfRef(ref), all);
    return all;
  }

  /** The suspects for a pod that is ready, and in whose log the caller has found an error. */
  async explainLog(found: Found): Promise<readonly ExplainedFinding[]> {
    const ready =
      templatePathOf(found.ref) && (await readyTimelineOf(this.reader, await subjectOf(this.reader, found)));
    if (ready === undefined) return [];
    const failure = { container: "", kind: "logs-errors", error: this.#said } as const;
    const verdict = await rankSuspects(this, { ...ready, failure }, (service) => this.#behind(service));
    const ref = builtinRef("pods", found.ref.namespace, textAt(ready.subject.pod, "metadata", "name"));
    const parts = { ref, reason: "LogsErrors", summary: "is ready, and logs an error" } as const;
    return [explainedFinding({ ...parts, ...withUnseen(this.reader.index, verdict, undefined) })];
  }

  async whyRunFails(subject: Subject, own: RunFailure): Promise<Verdict & Partial<Pick<ExplainedFinding, "sinceMs">>> {
    const timeline = await timelineOf(this.reader, subject);
    const failure = { ...own, error: `${own.error}\n${this.#said}` };
    const verdict = await rankSuspects(this, { subject, failure, timeline }, (ref) => this.#behind(ref));
    // The Ready condition of a pod in a crash loop dates only from its last crash.
    return { ...verdict, ...(timeline.onset && { sinceMs: timeline.onset.atMs }) };
  }

  async #treeOf(
    ids: readonly string[],
    effects: readonly Finding[],
    byId: ReadonlyMap<string, Finding>,
  ): Promise<ExplainedFinding[]> {
    const findings: ExplainedFinding[] = [];
    for (const finding of ids.flatMap((id) => byId.get(id) ?? [])) {
      if (effects.length >= findingDepthMax || this.#findingCount++ >= findingsMax) break;
      // The roots come first, so that they get their verdicts before the answer has had its share of them.
      const below = await this.#treeOf(finding.causes, [finding, ...effects], byId);
      const causes = finding.causes.flatMap((id) => byId.get(id) ?? []);
      const own = this.#byFinding.get(finding.id) ?? (await this.#explain({ finding, causes, effects }));
      this.#byFinding.set(finding.id, own);
      findings.push({ ...own, waits: [...below, ...own.waits] });
    }
    return findings;
  }

  async #explain(placed: Placed): Promise<ExplainedFinding> {
    const { ref, object, reason, summary, detail, similar, sinceMs } = placed.finding;
    const parts = { ref, object, reason, summary, detail, similar, ...(sinceMs !== undefined && { sinceMs }) };
    if (reason === "Finalizer") return explainedFinding({ ...parts, ...(await this.#finalizerParts(placed.finding)) });
    const verdict = await this.#run(searchFor(placed), sinceMs);
    const wasDeleted = reason === "NotFound" && (await whoDeleted(this.reader, ref)) !== undefined;
    return explainedFinding({ ...parts, ...verdict, ...(wasDeleted && { reason: "Deleted", summary: "was deleted" }) });
  }

  async #run(search: Search | undefined, sinceMs: number | undefined): Promise<Verdict> {
    if (search === undefined || this.#searches++ >= diagnosesMax) return noVerdict;
    const verdict: Verdict & Partial<Pick<ExplainedFinding, "sinceMs">> = await search(this);
    return withUnseen(this.reader.index, verdict, verdict.sinceMs ?? sinceMs);
  }

  /** Only the history knows which controller added a finalizer, and so whose problems it follows from. */
  async #finalizerParts({ ref, facts }: Finding): Promise<Partial<ExplainedFinding>> {
    if (facts.finalizer === undefined) return whoSet(this.reader, ref, ["spec", "finalizers"]);
    const { controllers, verdict } = await whyFinalizerStays(this, ref, facts.finalizer);
    const findings: ExplainedFinding[] = [];
    for (const controller of controllers.slice(0, findingsPerObjectMax))
      findings.push(...(await this.explainFindings(controller.ref)));
    return { ...verdict, waits: findings };
  }

  /** The causes of a Service's problems, and then their suspects. */
  async #behind(service: ObjectRef): Promise<readonly Behind[]> {
    // A caller inside the cluster needs no load balancer.
    const findings = rootsFirst((await this.explainFindings(service)).filter(({ reason }) => reason !== "NoAddress"));
    const symptomOf = (explained: ExplainedFinding): string => `${explained.object} ${explained.summary}`;
    return [
      ...findings.flatMap((explained) =>
        explained.change
          ? { change: explained.change, evidence: explained.evidence, symptom: symptomOf(explained) }
          : [],
      ),
      ...findings.flatMap((explained) =>
        explained.suspects
          .filter(({ isWeak }) => isWeak !== true)
          .map(({ change, evidence }) => ({ change, evidence, symptom: symptomOf(explained) })),
      ),
    ];
  }
}

function explainedFinding(parts: FindingParts): ExplainedFinding {
  const { ref, summary, detail = "", similar = 0 } = parts;
  const message = `${summary}${detail === "" ? "" : `: ${detail}`}${similar === 0 ? "" : ` (and ${similar} more like it)`}`;
  const defaults = { object: displayName(ref), ...noVerdict, detail, similar, sinceMs: parts.change?.atMs, waits: [] };
  return { ...defaults, ...parts, ref: plainRef(ref), message };
}
