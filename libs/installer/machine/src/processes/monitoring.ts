// Monitoring on a control-plane machine. Each has a database of its own, which scrapes every kubelet.
import type { MonitoringOptions } from "@keelson/components";
import { isLoopback, listenersOf, machinePorts, ownAddress } from "../listeners.ts";
import { machinePki } from "../pki/shared-keys.ts";
import type { MachineInput } from "./home.ts";

export function monitoringOf({ files, metricsDatabase, settings }: MachineInput): MonitoringOptions {
  const { disabled = [] } = settings.cluster;
  const host = ownAddress(settings.address);
  const proxy = listenersOf(settings, false).find(({ flag }) => flag?.[1] === "metrics-bind-address");
  const hasDatabase = metricsDatabase !== undefined && !disabled.includes("metrics");
  return {
    layout: files.layout,
    published: isLoopback(settings.address)
      ? undefined
      : { proxyPort: disabled.includes("proxy") ? undefined : proxy?.port },
    database: hasDatabase
      ? {
          ...metricsDatabase,
          host,
          port: machinePorts.metricsDatabase,
          apiUrl: `https://${settings.address}:${settings.apiPort}`,
          tls: machinePki(files).tls("kubelet-client"),
        }
      : undefined,
  };
}
