// Pods of a Job.
import { resources, type Action, type Container, type Job, type Pod } from "@keelson/api";
import type { Prng } from "@keelson/base";
import { generatedPrefixMax, suffixedName } from "../shared/names.ts";
import { createPod, podFromTemplate, type PodMaker } from "../shared/pod-from-template.ts";
import { indexAnnotation } from "./indexes.ts";
import { failureAnnotations } from "./per-index.ts";
import { trackingFinalizer } from "./tally.ts";

const indexVariable = "JOB_COMPLETION_INDEX";

type Made = {
  readonly count: number;
  readonly indexes: readonly number[];
  /** The failed pod being replaced, by index. */
  readonly replaced?: ReadonlyMap<number, Pod> | undefined;
  readonly prng: Prng;
};

/** Creates `count` pods; for an Indexed job one for each of `indexes`. */
export function jobPods(job: Job, made: Made): readonly Action[] {
  const maker: PodMaker = { ownerType: resources.jobs, owner: job, template: job.spec?.template };
  const name = job.metadata.name ?? "";
  const actions: Action[] = [];
  for (let i = 0; i < made.count; i++) {
    const index = made.indexes[i];
    const base = index === undefined ? `${name}-` : suffixedName(name, `${index}-`, generatedPrefixMax);
    const pod = podFromTemplate(maker, { base, prng: made.prng });
    const tracked: Pod = {
      ...pod,
      metadata: { ...pod.metadata, finalizers: [...(pod.metadata.finalizers ?? []), trackingFinalizer] },
    };
    if (index === undefined) {
      actions.push(createPod(maker, tracked));
      continue;
    }
    const marks = { [indexAnnotation]: String(index), ...failureAnnotations(job, made.replaced?.get(index)) };
    actions.push(createPod(maker, indexed(tracked, `${name}-${index}`, marks)));
  }
  return actions;
}

function indexed(pod: Pod, hostname: string, marks: Readonly<Record<string, string>>): Pod {
  const mark = { [indexAnnotation]: marks[indexAnnotation] ?? "" };
  const withIndex = (container: Container): Container => {
    if (container.env?.some(({ name }) => name === indexVariable) === true) return container;
    const variable = {
      name: indexVariable,
      valueFrom: { fieldRef: { apiVersion: "v1", fieldPath: `metadata.labels['${indexAnnotation}']` } },
    };
    return { ...container, env: [...(container.env ?? []), variable] };
  };
  const spec = pod.spec ?? { containers: [] };
  return {
    ...pod,
    metadata: {
      ...pod.metadata,
      labels: { ...pod.metadata.labels, ...mark },
      annotations: { ...pod.metadata.annotations, ...marks },
    },
    spec: {
      ...spec,
      hostname,
      containers: spec.containers.map(withIndex),
      ...(spec.initContainers === undefined ? {} : { initContainers: spec.initContainers.map(withIndex) }),
    },
  };
}
