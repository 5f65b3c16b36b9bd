// The control plane that a data directory belongs to, which is a local cluster's or that of several machines, and the questions
// that `keelson kill leader` and `keelson chaos drill` ask about its processes.
import { lockDirectory } from "@keelson/adapters/node";
import { AppError } from "@keelson/base";
import {
  type ClusterProcess,
  type ControlPlaneProcesses,
  controlPlaneProcesses,
  type ElectedKind,
  machineAt,
  type ProcessSurvey,
} from "@keelson/machine";
import { askControl, type ClusterReport, type Layout, layoutOf } from "@keelson/supervisor";

export async function openControlPlane(dataDir: string): Promise<ControlPlaneProcesses> {
  const machine = machineAt(dataDir);
  return machine === undefined ? localControlPlane(layoutOf(dataDir)) : await controlPlaneProcesses(machine);
}

/** Only the user who started the cluster can connect to its control socket. */
function localControlPlane(layout: Layout): ControlPlaneProcesses {
  return {
    kubeconfig: layout.adminKubeconfig,
    survey: async () => {
      const { processes } = (await askControl(layout.controlSocket, "GET", "/cluster")) as ClusterReport;
      return { processes, problems: [] };
    },
    kill: async ({ name }) => {
      await askControl(layout.controlSocket, "POST", `/kill/${name}`);
    },
    lock: async () => {
      await lockDirectory(layout.run("drill")).catch((error: unknown) => {
        const isHeld = error instanceof AppError && error.code === "dir.locked";
        throw isHeld ? new AppError("dir.locked", "another drill is running on this cluster") : error;
      });
      return () => Promise.resolve(); // the lock ends with this process
    },
  };
}

/** Returns the process that leads its kind, if exactly one says so. */
export function leaderAmong({ processes }: ProcessSurvey, kind: ElectedKind): ClusterProcess | undefined {
  const leaders = processes.filter((one) => one.kind === kind && one.role === "leader");
  return leaders.length === 1 ? leaders[0] : undefined;
}

/** Returns `store-2` in a local cluster, and `store on cp-2` on machines. A restart does not change it. */
export function processLabel({ name, machine }: ClusterProcess): string {
  return machine === undefined ? name : `${name} on ${machine}`;
}

export function isSameProcess(a: ClusterProcess, b: ClusterProcess): boolean {
  return a.machine === b.machine && a.pid === b.pid;
}
