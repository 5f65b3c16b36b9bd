// Starts everything that acts on a copy: the control plane, and what stands in for kubelets and provisioners.
import { createDecisionLog, declareInformers, runController } from "@keelson/control";
import { disruptionController, endpointSliceController } from "@keelson/controllers";
import type { OwnedScope } from "@keelson/ports";
import { silentTelemetry } from "@keelson/sim";
import type { Snapshot } from "../cluster/snapshot.ts";
import { quietMs } from "../limits.ts";
import { prepareControlPlane } from "./control-plane.ts";
import type { Copy } from "./copy.ts";
import { Kubelets } from "./kubelets.ts";
import { externalProvisioners } from "./provisioners.ts";
import { RefusedCreates } from "./refused-creates.ts";
import { SchedulingOrder } from "./scheduling-order.ts";
import { withWebhookOutages } from "./webhook-outages.ts";

export type Components = {
  readonly kubelets: Kubelets;
  readonly creates: RefusedCreates;
  readonly order: SchedulingOrder;
  /** The controllers and the scheduler. EndpointSlices are kept without them, since nodes avoid a lost one by themselves. */
  readonly controlPlane: OwnedScope;
};

export async function startComponents(
  copy: Copy,
  snapshot: Snapshot,
  schedulerNames: ReadonlySet<string>,
): Promise<Components> {
  const { clock, client, informers, prng, scope } = copy;
  const creates = new RefusedCreates(withWebhookOutages(copy, snapshot), clock);
  const order = new SchedulingOrder(copy);
  const startControlPlane = prepareControlPlane(copy, { snapshot, client: creates.client, schedulerNames, order });
  const kubelets = new Kubelets(copy, snapshot);
  const specs = [endpointSliceController, disruptionController, externalProvisioners(snapshot)];
  for (const spec of specs) declareInformers(informers, spec);
  informers.start(scope);
  await clock.until(() => informers.unsynced().length === 0, quietMs);
  kubelets.start();
  const controlPlane = scope.child("control plane");
  startControlPlane(controlPlane);
  const unrecorded = {
    telemetry: silentTelemetry,
    recorder: { record: () => undefined },
    decisions: createDecisionLog(),
  };
  for (const spec of specs) runController({ ...unrecorded, clock, client, informers, prng }, scope, spec);
  return { kubelets, creates, order, controlPlane };
}
