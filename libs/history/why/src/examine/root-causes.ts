// Arranges the model's findings for a reader: each root cause once, with what it breaks. Pure.
import { type Evidence, type Finding, isProblem } from "@keelson/findings";
import { type Change, displayName, isCustom, keyOfRef, resourceName } from "@keelson/history";
import type { Verdict } from "../diagnosis/verdict.ts";
import type { Effect, RootCause } from "./report.ts";
import { advicesMax } from "./limits.ts";

/** A root cause, and all findings that follow from it, the nearest first. */
export type Chain = { readonly root: Finding; readonly effects: readonly Finding[] };

type JudgedChain = Chain & { readonly history: Verdict | undefined };

/** The chains whose roots fail in the same way. */
type Story = readonly JudgedChain[];

/** The chains of the problems, in the model's order. A chosen state, such as a cordon, counts if a problem follows. */
export function chainsOf(findings: readonly Finding[]): readonly Chain[] {
  const byId = new Map(findings.map((finding) => [finding.id, finding]));
  const chains = findings
    .filter(({ causes }) => causes.length === 0)
    .map((root) => {
      // The loop also visits what it adds, so this is a breadth-first search.
      const reached = new Set([root]);
      for (const { effects } of reached)
        for (const effect of effects.flatMap((id) => byId.get(id) ?? [])) reached.add(effect);
      return { root, effects: [...reached].slice(1) };
    });
  return chains.filter(({ root, effects }) => isProblem(root) || effects.some(isProblem));
}

/** Sums the chains up. The findings of a workload's pods and ReplicaSets are told as that of the workload. */
export function rootCausesOf(
  chains: readonly Chain[],
  verdicts: readonly (Verdict | undefined)[],
): readonly RootCause[] {
  const judged = chains.map((chain, index) => ({ ...chain, history: verdicts[index] }));
  const stories = [...Map.groupBy(judged, storyOf).values()];
  return withSiblingsJoined(stories).flatMap((joined) => {
    const [first, ...others] = joined.flat();
    if (first === undefined) return [];
    const { root, history } = first;
    const faulty = new Set([first, ...others].map((chain) => keyOfRef(chain.root.ref)));
    // That a node is not ready adds nothing to the reason why it is not.
    const effects = [...new Set([first, ...others].flatMap((chain) => chain.effects))].filter(
      ({ ref }) => !(ref.resource === "nodes" && faulty.has(keyOfRef(ref))),
    );
    const byOwner = Map.groupBy(effects, ({ owner }) => keyOfRef(owner));
    const breaks = [...byOwner.values()].flatMap((same) => same.findLast(isOfOwner) ?? same.slice(-1));
    const symptom = effects.slice(0, 1).find((one) => !breaks.includes(one) && one.reason !== "PodsNotReady");
    const owners = new Map([first, ...others].map((chain) => [keyOfRef(chain.root.owner), chain.root.owner]));
    const statuses = joined.flatMap(([chain]) => (chain === undefined ? [] : statusOf(chain.root)));
    // The pods of one lost node can need different advice, and that for one would not help another.
    const advices = [...new Set([root, ...effects].flatMap((one) => one.advice ?? []))].slice(0, advicesMax);
    const advice = advices.length === 0 ? undefined : advices.join(" ");
    return {
      ...root,
      ...(advice !== undefined && { advice }),
      evidence: [...(statuses.length > 1 ? statuses : []), ...root.evidence],
      // A missing key has no age, but the pod that waits for it has.
      sinceMs: root.sinceMs ?? effects.find(({ sinceMs }) => sinceMs !== undefined)?.sinceMs,
      title: titleOf(root),
      alike: [...owners.values()].slice(1),
      symptom: symptom && effectOf(symptom),
      breaks: breaks.map(effectOf),
      history,
    };
  });
}

/** A message that is this long is too specific to have two causes. */
const tellingLength = 80;

/**
 * Objects that one change has broken in the same way are one problem. So are nodes in the same state, the users of one
 * image that cannot be pulled, objects that report the same long message, and objects of one kind with equal findings.
 */
function storyOf({ root, history }: JudgedChain): string {
  const { ref, reason, summary, detail } = root;
  if (history?.change !== undefined) return `${reason} ${history.change.revision}`;
  if (ref.resource === "nodes" || /^(?:ImageNotFound|RegistryUn)/.test(reason)) return `${reason} ${summary}`;
  return reason === "ConditionUnmet" && detail.length >= tellingLength ? detail : likenessOf(root, history);
}

/** A text that is equal for findings which differ only in their object's name. */
function likenessOf(root: Finding, history: Verdict | undefined): string {
  const { id, ref, reason, severity, summary, detail, field, evidence, facts } = root;
  // That an object is missing, or that a container exits, says too little. And each object keeps its own suspects.
  const isOfContainer = facts.failure !== undefined;
  const isTelling = isOfContainer ? evidence.some(({ source }) => source === "log") : detail !== "" || isCustom(ref);
  if (!isTelling || reason === "NotFound" || (history?.suspects.length ?? 0) > 0) return id;
  const place = detail === "" ? ref.namespace : "";
  const words = detail.split(/([^\w.-]+)/).map((word) => (word === ref.name && /[\d.-]/.test(word) ? "" : word));
  return JSON.stringify([resourceName(ref), place, reason, severity, summary, words, field?.path, field?.value]);
}

/** Operators wait for some minutes before they report a failure, and not all equally long. */
const sameOnsetMs = 5 * 60_000;

/**
 * Parts of one failing object that began to fail together are one problem, even if each has its own words for it. A part
 * whose cause the history knows stays apart.
 */
function withSiblingsJoined(stories: readonly Story[]): readonly (readonly Story[])[] {
  const firstsByController = new Map<string, readonly { readonly sinceMs: number; readonly story: Story }[]>();
  const firstSiblingOf = (story: Story): Story => {
    const [chain] = story;
    const controller = chain?.root.facts.failingController;
    const sinceMs = chain?.root.sinceMs;
    if (controller === undefined || sinceMs === undefined || chain?.history?.change !== undefined) return story;
    const firsts = firstsByController.get(controller) ?? [];
    const first = firsts.find((one) => Math.abs(one.sinceMs - sinceMs) <= sameOnsetMs);
    if (first === undefined) firstsByController.set(controller, [...firsts, { sinceMs, story }]);
    return first?.story ?? story;
  };
  return [...Map.groupBy(stories, firstSiblingOf).values()];
}

function statusOf({ ref, object, summary, detail }: Finding): Evidence {
  return { source: "status", ref, text: `${object} ${summary}${detail === "" ? "" : `: ${detail}`}` };
}

function isOfOwner({ ref, owner }: Finding): boolean {
  return keyOfRef(ref) === keyOfRef(owner);
}

function effectOf({ id, ref, object, reason, summary, detail, similar }: Finding): Effect {
  return { id, ref, object, reason, summary, detail, similar };
}

function titleOf(finding: Finding): string {
  const { object, owner, summary, similar } = finding;
  if (isOfOwner(finding)) return `${object} ${summary}`;
  const namesContainer = /^(?:init )?container /.test(summary);
  if (namesContainer) return `${displayName(owner)}: ${summary}${similar > 0 ? `, in ${similar + 1} pods` : ""}`;
  const noun = object.slice(0, object.indexOf("/"));
  return `${displayName(owner)}: ${similar > 0 ? `each of ${similar + 1} ${noun}s` : `a ${noun}`} ${summary}`;
}

/**
 * Whether it makes sense to offer the undo of a change. Undoing the creation of an object that has the problem would
 * delete it, and a component's write is nobody's command.
 */
export function isUndoable({ type, ref, user }: Change, { owner, alike, breaks }: RootCause): boolean {
  const suffers = [owner, ...alike, ...breaks.map((effect) => effect.ref)].some(({ name }) => name === ref.name);
  const isOwnCreation = type === "create" && (suffers || ref.resource === "persistentvolumeclaims");
  return !isOwnCreation && !/^system:(?!serviceaccount:)/.test(user);
}
