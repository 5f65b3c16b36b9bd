// The provider whose cloud is the machine of a local cluster. `keelson up` describes the nodes' machines in the file
// that --cloud-config names, and rewrites it whenever one is switched on or off, or destroyed.
import { ipFamily, parseAddressPool } from "@keelson/api";
import { AppError } from "@keelson/base";
import type { Programs } from "@keelson/ports";
import type { CloudProvider } from "../provider.ts";
import { bridgeRoutes } from "./bridge-routes.ts";
import { type TextFiles, poolLoadBalancers } from "./pool-load-balancers.ts";

export type LocalCloudConfig = {
  /** Tells the machines of this cluster from those of any other. */
  readonly cluster: string;
  readonly machines: readonly {
    readonly name: string;
    readonly addresses: readonly string[];
    readonly isOn: boolean;
  }[];
  /** Absent if the nodes are simulated. */
  readonly network?: {
    readonly bridge: string;
    readonly loadBalancerRanges: readonly string[];
    /** Records which Service has which addresses. */
    readonly loadBalancersFile: string;
  };
};

const name = "keelson-local";

/** Throws AppError `cloud.bad-config`. */
export function localProvider(
  world: { readonly files: TextFiles; readonly programs: Programs },
  path: string,
): CloudProvider {
  const read = (): LocalCloudConfig => configOf(world.files.read(path), path);
  const { network } = read();
  const pool = parseAddressPool(network?.loadBalancerRanges ?? []);
  if (typeof pool === "string") throw new AppError("cloud.bad-config", `${path}: ${pool}`);
  return {
    name,
    instanceOf: async ({ metadata, spec }) => {
      const { cluster, machines } = read();
      const prefix = `${name}://${cluster}/`;
      // A Node that was restored from another cluster's backup keeps that cluster's ID, which cannot be changed.
      const wanted = spec?.providerID?.split("/").at(-1) ?? metadata.name;
      const machine = machines.find((one) => one.name === wanted);
      if (machine === undefined) return undefined;
      return {
        providerId: `${prefix}${machine.name}`,
        isShutDown: !machine.isOn,
        addresses: [
          ...machine.addresses.map((address) => ({ type: "InternalIP", address })),
          { type: "Hostname", address: machine.name },
        ],
        instanceType: network === undefined ? "simulated" : "namespace",
        region: "local",
        zone: "local-1",
      };
    },
    routes: network === undefined ? undefined : bridgeRoutes(world.programs, network.bridge),
    loadBalancers: poolLoadBalancers(
      world.files,
      network === undefined ? undefined : { pool, path: network.loadBalancersFile },
    ),
  };
}

/** A file that is missing or damaged must not read as a cloud without machines. */
function configOf(text: string | undefined, path: string): LocalCloudConfig {
  try {
    const config = JSON.parse(text ?? "") as LocalCloudConfig;
    const isMachine = ({ name: machine, addresses }: LocalCloudConfig["machines"][number]): boolean =>
      typeof machine === "string" && addresses.every((address) => ipFamily(address) !== undefined);
    if (typeof config.cluster === "string" && config.machines.every(isMachine)) return config;
  } catch (error) {
    throw new AppError("cloud.bad-config", `${path} is missing, or does not describe a local cluster`, {
      cause: error,
    });
  }
  throw new AppError("cloud.bad-config", `${path} does not describe a local cluster`);
}
