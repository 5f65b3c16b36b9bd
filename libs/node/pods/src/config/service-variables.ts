// Service environment variables, as upstream's kubelet generates them.
import type { Pod, Service } from "@keelson/api";

/**
 * `FOO_SERVICE_HOST` and the Docker link variables, for the Services in the pod's namespace and always for
 * `kubernetes`, which in-cluster clients need to find the API server.
 */
export function serviceVariables(pod: Pod, services: readonly Service[]): ReadonlyMap<string, string> {
  const variables = new Map<string, string>();
  const namespace = pod.metadata?.namespace;
  const isMaster = ({ metadata }: Service): boolean =>
    metadata?.namespace === "default" && metadata.name === "kubernetes";
  const linked =
    pod.spec?.enableServiceLinks === false ? [] : services.filter((one) => one.metadata?.namespace === namespace);
  // A Service named `kubernetes` in the pod's namespace comes last, so it overrides the default one.
  for (const service of [...services.filter(isMaster), ...linked.filter((one) => !isMaster(one))]) {
    const address = service.spec?.clusterIP ?? "";
    if (address !== "" && address !== "None") addService(variables, service, address);
  }
  return variables;
}

function addService(variables: Map<string, string>, { metadata, spec }: Service, address: string): void {
  const prefix = variableName(metadata?.name ?? "");
  const ports = spec?.ports ?? [];
  variables.set(`${prefix}_SERVICE_HOST`, address);
  ports.forEach(({ name = "", port, protocol = "TCP" }, index) => {
    const url = `${protocol.toLowerCase()}://${address.includes(":") ? `[${address}]` : address}:${port}`;
    const own = `${prefix}_PORT_${port}_${protocol.toUpperCase()}`;
    if (index === 0) {
      variables.set(`${prefix}_SERVICE_PORT`, String(port));
      variables.set(`${prefix}_PORT`, url);
    }
    if (name !== "") variables.set(`${prefix}_SERVICE_PORT_${variableName(name)}`, String(port));
    variables.set(own, url);
    variables.set(`${own}_PROTO`, protocol.toLowerCase());
    variables.set(`${own}_PORT`, String(port));
    variables.set(`${own}_ADDR`, address);
  });
}

function variableName(name: string): string {
  return name.replaceAll("-", "_").toUpperCase();
}
