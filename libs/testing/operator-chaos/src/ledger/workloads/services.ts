// Three Services compete for two node ports and two cluster IPs. Each of those has one owner at any revision.
import { type JsonObject, numberAt, objectsAt, resources, textAt } from "@keelson/api";
import type { Workload } from "./workload.ts";

const nodePorts = [30_001, 30_002];
/** These are in the default Service range. The empty one lets the API server choose. */
const clusterIps = ["10.96.0.101", "10.96.0.102", "", ""];

export const services: Workload = {
  step: (writer) => {
    const { prng } = writer;
    const name = `services-${prng.below(3)}`;
    if (prng.chance(0.35)) return writer.delete(resources.services, name);
    const nodePort = prng.pick(nodePorts);
    const ports = [{ port: 80, nodePort }];
    if (prng.chance(0.2)) {
      const isSet = (service: JsonObject): boolean => firstNodePort(service) === nodePort;
      return writer.mergePatch(resources.services, name, { patch: { spec: { ports } }, isSet });
    }
    const spec = { type: "NodePort", clusterIP: prng.pick(clusterIps), ports };
    return writer.create(resources.services, { metadata: { name }, spec });
  },
  violationBy: (_change, state) => {
    const held = state
      .objects("services")
      .flatMap((service) => [
        `node port ${firstNodePort(service)}`,
        `cluster IP ${textAt(service, "spec", "clusterIP")}`,
      ]);
    const shared = held.find((one, index) => held.indexOf(one) !== index);
    return shared === undefined ? undefined : `two Services have ${shared}`;
  },
};

function firstNodePort(service: JsonObject): number | undefined {
  return numberAt(objectsAt(service, "spec", "ports")[0], "nodePort");
}
