// A cluster for one run of the suite: real nodes on an isolated network, with the test image on each.
import { rmSync } from "node:fs";
import { join } from "node:path";
import {
  type LocalCluster,
  startLocalCluster,
  temporaryDirectory,
  smallControlPlane,
} from "../../../e2e/local-cluster.ts";
import { createOfflineMachine, whyNoMachine } from "../../../e2e/offline-machine.ts";
import { ensureTestImage } from "../../../fixtures/image/recipe.ts";

export type OwnCluster = {
  readonly kubeconfig: string;
  readonly image: string;
  /** Command prefix for running a program where the cluster is reachable. */
  readonly enter: readonly string[];
  readonly remove: () => Promise<void>;
};

/** One test waits for its starting revision to be compacted. */
const shortHistory = ["--history=2m"];

/** Starts two nodes, which the tests need, and a control plane without redundancy. */
export async function startOwnCluster(): Promise<OwnCluster> {
  const problem = whyNoMachine();
  if (problem !== undefined) throw new Error(`no cluster with real nodes can be started here: ${problem}`);
  const dataDir = temporaryDirectory("conformance");
  const machine = createOfflineMachine(`keelson-conf-${process.pid}`);
  let cluster: LocalCluster | undefined;
  const remove = async (): Promise<void> => {
    await cluster?.down();
    machine.remove();
    rmSync(dataDir, { recursive: true, force: true });
  };
  try {
    cluster = await startLocalCluster(
      [...smallControlPlane, ...shortHistory, "--nodes=2", "--runtime=containerd"],
      dataDir,
      machine.enter,
    );
    const { archive, reference: image } = await ensureTestImage(join(dataDir, "test-images"));
    await cluster.ctrImages("import", archive);
    return { kubeconfig: cluster.report.kubeconfig as string, image, enter: machine.enter, remove };
  } catch (error) {
    await remove();
    throw error;
  }
}
