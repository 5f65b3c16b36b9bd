// What each certificate is for, in kubeadm's words where it has one like it.

const purposes: Readonly<Record<string, string>> = {
  apiserver: "certificate for serving the Kubernetes API",
  "apiserver-etcd-client": "certificate the apiserver uses to access etcd",
  "apiserver-kubelet-client": "certificate for the API server to connect to kubelet",
  "etcd-healthcheck-client": "certificate for liveness probes to healthcheck etcd",
  "etcd-peer": "certificate for etcd nodes to communicate with each other",
  "etcd-server": "certificate for serving etcd",
  "front-proxy-client": "certificate for the front proxy client",
  kubelet: "certificate for serving the API of the kubelet",
  "nats-server": "certificate for serving the event log",
  "store-client": "certificate the apiserver uses to access the store",
  "store-peer": "certificate for members of the store to communicate with each other",
  "store-server": "certificate for serving the store",
};

export function purposeOf(name: string): string {
  const user = /^(.*)\.conf$/.exec(name)?.[1];
  if (user !== undefined)
    return `certificate embedded in the kubeconfig file for the ${user.replaceAll("-", " ")} to use`;
  return purposes[name] ?? `certificate of ${name}`;
}
