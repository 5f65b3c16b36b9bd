// Tests the warnings for pods, with upstream's messages.
import { expect, it } from "vitest";
import type { KubeObject } from "../../../object/kube-object.ts";
import { podWarnings } from "./warnings.ts";

it("annotations and volumes of earlier releases are told, wherever the pod stands", () => {
  const metadata = { annotations: { "scheduler.alpha.kubernetes.io/critical-pod": "" } };
  const spec = { containers: [], volumes: [{ name: "v", gitRepo: { repository: "r" } }] };
  const found = [
    'metadata.annotations[scheduler.alpha.kubernetes.io/critical-pod]: non-functional in v1.16+; use the "priorityClassName" field instead',
    "spec.volumes[0].gitRepo: deprecated in v1.11, and disabled by default in v1.33+",
  ];
  expect(podWarnings({ kind: "Pod", metadata, spec } as unknown as KubeObject)).toEqual(found);
  const job = { kind: "CronJob", spec: { jobTemplate: { spec: { template: { metadata, spec } } } } };
  expect(podWarnings(job as unknown as KubeObject)).toEqual(
    found.map((text) => `spec.jobTemplate.spec.template.${text}`),
  );
});
