// The agent's certificate work: renewal, reloading NATS, the access of admin.conf, and its part in a CA rotation.
import { tellNatsServers } from "@keelson/components";
import { certificateProblems, certificateWarnings, keepRenewed } from "@keelson/pki";
import { keepAdminGranted } from "../credentials/admin-task.ts";
import { machinePki } from "../pki/shared-keys.ts";
import { revertFutureCertificates } from "../pki/worker-certificates.ts";
import { repeatCheck } from "../repeat.ts";
import { loadSettings, type MachineSettings } from "../settings/machine-settings.ts";
import type { AgentContext, RunningTask } from "../task.ts";
import { machineCertificates, renewMachine } from "./all-certificates.ts";
import { followCaRotation } from "./rotation-task.ts";

const expiryEveryMs = 60_000;

export function keepCertificatesRenewed(context: AgentContext): RunningTask {
  const { files, supervisor } = context;
  // The API server's names may be changed while the agent runs. Its own address changes only at a start.
  const settings = (): MachineSettings => ({ ...context.settings, cluster: loadSettings(files.settings).cluster });
  const renewal = keepRenewed(async () => {
    // The kubelet has scheduled its next renewal by the certificate that was replaced.
    if (revertFutureCertificates(files, Date.now())) await supervisor.restart("kubelet");
    await renewMachine(files, settings(), Date.now());
  });
  const stopReloading = tellNatsServers(supervisor, Object.values(machinePki(files).tls("nats-server")));
  const expiry = repeatCheck("the certificates", expiryEveryMs, () =>
    certificateProblems(machineCertificates(files, context.settings), Date.now()),
  );
  const tasks = [expiry, keepAdminGranted(context) ?? [], followCaRotation({ files, supervisor, settings })].flat();
  return {
    warnings: () => [
      ...certificateWarnings(machineCertificates(files, context.settings), Date.now(), renewal.trouble()),
      ...tasks.flatMap((task) => task.warnings?.() ?? []),
    ],
    problems: expiry.problems,
    stop: async () => {
      renewal.stop();
      stopReloading();
      await Promise.all(tasks.map(async (task) => task.stop()));
    },
  };
}
