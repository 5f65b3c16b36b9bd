// What makes a real incident harder to read than one harmful change among harmless ones. Each of these once hid the
// culprit of an incident with real containers.
import type { Prng } from "@keelson/base";
import { deployment, manifest, registry, service } from "./application.ts";
import type { Harm } from "./harms.ts";
import type { Operator } from "./operator.ts";

export type Complications = {
  /** The pods fail for a moment and recover by themselves, this long before the harm. */
  readonly blipBeforeMs?: number;
  /** The culprit deletes each object and creates it again, in place of editing it. */
  readonly isReplaced?: boolean;
  /** `why` is asked about a front end that stays ready, if the web server behind it has stopped working. */
  readonly asksFrontEnd?: boolean;
  /** A name in `secondFaults`. Another person brings it about right after the harm. */
  readonly secondFault?: string;
  /** The only history is a recording that starts after the harm. */
  readonly isRecordedLate?: boolean;
};

type SecondFault = {
  readonly apply: (operator: Operator) => Promise<void>;
  /** The object whose `why` must lead to this fault's culprit. */
  readonly object: string;
};

const patchReports = (fields: object): SecondFault["apply"] => {
  const template = { spec: { containers: [{ name: "main", ...fields }] } };
  return (o) => o.patch("Deployment", "reports", { spec: { template } });
};

/** Faults of another application in the same namespace, which the web server never calls. */
export const secondFaults: Readonly<Record<string, SecondFault>> = {
  "reports-crash": { apply: patchReports({ command: ["false"] }), object: "deployment/reports" },
  "reports-image-typo": { apply: patchReports({ image: `${registry}/reports:1` }), object: "deployment/reports" },
  "reports-selector-typo": {
    apply: (o) => o.patch("Service", "reports", { spec: { selector: { app: "report" } } }),
    object: "service/reports",
  },
  "reports-scaled-to-zero": {
    apply: (o) => o.patch("Deployment", "reports", { spec: { replicas: 0 } }),
    object: "service/reports",
  },
};

/** Most incidents get one complication, and some get several. */
export function drawComplications(prng: Prng, harm: Harm | undefined): Complications {
  // A harm that rejects or evicts every pod of the namespace would hide the second fault, or be a part of it.
  const faults = Object.keys(secondFaults).filter((name) => harm?.isLocal === true || name === "reports-selector-typo");
  return {
    ...(prng.chance(0.35) && { blipBeforeMs: 20_000 + prng.below(100_000) }),
    ...(prng.chance(0.25) && harm?.isReplaceable === true && { isReplaced: true }),
    ...(prng.chance(0.4) && { asksFrontEnd: true }),
    ...(prng.chance(0.25) && { secondFault: prng.pick(faults) }),
    ...(prng.chance(0.08) && harm !== undefined && { isRecordedLate: true }),
  };
}

/** Installs the applications beside the web server that the complications need. */
export async function installNeighbors(admin: Operator, complications: Complications): Promise<void> {
  if (complications.secondFault !== undefined)
    await admin.create(service("reports", 80), deployment("reports", { cpu: "10m" }));
  if (complications.asksFrontEnd !== true) return;
  const env = [{ name: "SHOP_URL", value: "http://web.shop.svc.cluster.local:80/api" }];
  await admin.create(manifest("Namespace", "edge"), deployment("edge/front", { cpu: "10m", container: { env } }));
}
