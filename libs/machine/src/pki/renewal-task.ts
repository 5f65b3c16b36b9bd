// Renews a machine's certificates while it runs, and has its NATS server reload them.
import { tellNatsServers } from "@keelson/components";
import { certificateWarnings, keepRenewed } from "@keelson/pki";
import type { AgentContext, RunningTask } from "../agent/task.ts";
import { machineCertificates, renewMachine } from "./all-certificates.ts";

export function keepCertificatesRenewed({ files, settings, supervisor }: AgentContext): RunningTask {
  const renewal = keepRenewed(() => renewMachine(files, settings, Date.now()));
  const stopReloading = tellNatsServers(
    supervisor,
    ["server.crt", "server.key", "ca.crt"].map((name) => files.pki(`nats/${name}`)),
  );
  return {
    warnings: () => certificateWarnings(machineCertificates(files, settings), Date.now(), renewal.trouble()),
    stop: () => {
      renewal.stop();
      stopReloading();
    },
  };
}
