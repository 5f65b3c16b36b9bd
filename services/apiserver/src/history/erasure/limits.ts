// The limits of one erasure.

/** The logs of pods are erased for this share of the request's timeout. The answer names the places that have more. */
export const logErasureShare = 0.6;
/** Pods in one request to a kubelet, how long that may take, and how many kubelets are asked at once. */
export const podsPerKubeletRequest = 25;
export const kubeletTimeoutMs = 10_000;
export const kubeletsAtOnce = 16;

/** Erasure keys that are read at once. */
export const erasuresPerPage = 2_000;
/** The latest changes of a pod's name that are read for the nodes on which it ran. */
export const podDeletionsMax = 16;
