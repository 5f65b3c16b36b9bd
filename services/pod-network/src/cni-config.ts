// The CNI configuration for the container runtime. Each pod has its own veth pair and the node routes all of its
// packets (`ptp`, not `bridge`), so the packet filter also sees traffic between pods of one node without the kernel's
// bridge module.

export const cniFileName = "10-keelson.conflist";
export const cniNetworkName = "keelson";
export const cniVersion = "0.4.0";
export const portmapPlugin = { type: "portmap", capabilities: { portMappings: true }, snat: true } as const;

export type CniOptions = {
  /** One per family, such as `10.244.1.0/24`. */
  readonly podCidrs: readonly string[];
  readonly mtu: number;
  /** Where the host-local IPAM plug-in stores its allocations. */
  readonly dataDir: string;
};

export function cniConfig({ podCidrs, mtu, dataDir }: CniOptions): string {
  const config = {
    cniVersion,
    name: cniNetworkName,
    // CRI-O would call CHECK for each new pod, and `bandwidth` 1.1 crashes in it if the pod has no limit.
    disableCheck: true,
    plugins: [
      {
        type: "ptp",
        mtu,
        ipMasq: false,
        ipam: {
          type: "host-local",
          dataDir,
          ranges: podCidrs.map((subnet) => [{ subnet }]),
          routes: podCidrs.map((cidr) => ({ dst: cidr.includes(":") ? "::/0" : "0.0.0.0/0" })),
        },
      },
      portmapPlugin,
      { type: "bandwidth", capabilities: { bandwidth: true } },
    ],
  };
  return `${JSON.stringify(config, undefined, 2)}\n`;
}
