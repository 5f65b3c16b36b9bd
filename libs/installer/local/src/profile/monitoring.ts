// Monitoring in a local cluster. Only real nodes have a network on which the components can be scraped.
import type { MonitoringOptions } from "@keelson/components";
import { dataDirLayout, pkiFiles } from "@keelson/pki";
import { ports } from "../layout.ts";
import { hasKubelets } from "../node-processes.ts";
import { loopback, type ProfileInput } from "./input.ts";
import { healthPorts } from "./real-nodes.ts";

export function monitoringOf({
  identity: { options },
  layout,
  metricsDatabase,
  realNodes,
}: ProfileInput): MonitoringOptions {
  const { disabled = [] } = options;
  const hasDatabase = metricsDatabase !== undefined && hasKubelets(options) && !disabled.includes("metrics");
  return {
    layout,
    published: realNodes && { proxyPort: disabled.includes("proxy") ? undefined : healthPorts.proxy },
    database: hasDatabase
      ? {
          ...metricsDatabase,
          host: loopback,
          port: ports.metricsDatabase(options),
          apiUrl: `https://${loopback}:${ports.loadBalancer(options)}`,
          tls: pkiFiles(dataDirLayout, layout.pki).tls("kubelet-client"),
        }
      : undefined,
  };
}
