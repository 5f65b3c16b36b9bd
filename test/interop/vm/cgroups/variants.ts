// The configurations under which the kubelets are compared. Both kubelets read the same KubeletConfiguration.

export type Driver = "cgroupfs" | "systemd";

const common = {
  apiVersion: "kubelet.config.k8s.io/v1beta1",
  kind: "KubeletConfiguration",
  failSwapOn: false,
  kubeReserved: { cpu: "100m", memory: "512Mi", pid: "1000" },
  systemReserved: { cpu: "50m", memory: "256Mi", pid: "500" },
  evictionHard: { "memory.available": "100Mi" },
};

export const configurations = {
  cgroupfs: { ...common, cgroupDriver: "cgroupfs", podPidsLimit: 512, memorySwap: { swapBehavior: "NoSwap" } },
  systemd: { ...common, cgroupDriver: "systemd", memorySwap: { swapBehavior: "LimitedSwap" } },
} as const satisfies Record<Driver, object>;
