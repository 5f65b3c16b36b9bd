// The labels that give a Node its role. A kubelet may not set them, so they can be trusted.
export const controlPlaneLabel = "node-role.kubernetes.io/control-plane";
export const standbyLabel = "node-role.kubernetes.io/standby";
