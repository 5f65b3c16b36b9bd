// Tests that a node gets no serving certificate for names or addresses that are not its own, whatever its Node reports.
import { type ConfigMap, type Endpoints, ipFamily, type Node } from "@keelson/api";
import { expect, it } from "vitest";
import { tableView } from "../../test/table-view.ts";
import { foreignHost } from "./serving-names.ts";

const configuration = `controlPlaneEndpoint: api.example.com:6443
apiServer: {certSANs: [192.0.2.9, "*.lb.example.com"]}
networking: {serviceSubnet: 10.96.0.0/12, podSubnet: 10.244.0.0/16, dnsDomain: cluster.local}
`;

function nodeOf(name: string, address: string): Node {
  return {
    apiVersion: "v1",
    kind: "Node",
    metadata: { name },
    status: { addresses: [{ type: "InternalIP", address }] },
  };
}

/** For a node that reports `host`, and is named after it if it is a name. */
function isOwn(host: string, apiServer = "10.0.0.1", text = configuration): boolean {
  const isAddress = ipFamily(host) !== undefined;
  const node = nodeOf(isAddress ? "n1" : host, host);
  const endpoints: Endpoints = {
    apiVersion: "v1",
    kind: "Endpoints",
    metadata: { name: "kubernetes", namespace: "default" },
    subsets: [{ addresses: [{ ip: apiServer }] }],
  };
  const config: ConfigMap = {
    apiVersion: "v1",
    kind: "ConfigMap",
    metadata: { name: "kubeadm-config", namespace: "kube-system" },
    data: { ClusterConfiguration: text },
  };
  const hosts = { dnsNames: isAddress ? [] : [host], addresses: isAddress ? [host] : [] };
  const request = { commonName: "", organizations: [], emails: [], hasOtherNames: false, uris: [], ...hosts };
  const view = tableView([node, nodeOf("n2", "second.example.com"), endpoints, config]);
  return foreignHost(request, node, view) === undefined;
}

it.each(["10.0.0.7", "fd00::7", "worker-1", "worker-1.example.com", "kubernetes-1"])("%s is a node's own", (host) => {
  expect(isOwn(host)).toBe(true);
});

it.each([
  ["on loopback", ["127.0.0.1", "127.9.1.4", "::1", "::ffff:127.0.0.1", "localhost", "a.localhost"]],
  ["unspecified or link-local", ["0.0.0.0", "::", "169.254.0.7", "fe80::1"]],
  ["an API server's", ["10.0.0.1", "::ffff:10.0.0.1", "api.example.com", "192.0.2.9", "a.lb.example.com"]],
  ["a Service's", ["10.100.0.1", "kubernetes", "kubernetes.default", "hook.ns.svc", "a.b.svc.cluster.local"]],
  ["a pod's", ["10.244.1.2", "10-244-1-2.default.pod.cluster.local"]],
  ["another node's", ["second.example.com", "SECOND.example.com", "second.example.com."]],
  ["a wildcard", ["*.example.com"]],
])("what is %s is not", (_what, hosts) => {
  expect(hosts.filter((host) => isOwn(host))).toEqual([]);
});

it("machines that share a host have their own loopback addresses", () => {
  const hosts = ["127.9.1.4", "127.9.1.1", "127.0.0.1", "::1"];
  expect(hosts.filter((host) => isOwn(host, "127.9.1.1"))).toEqual(["127.9.1.4"]);
});

it("nothing is a node's own while the cluster's configuration is unreadable", () => {
  expect(isOwn("10.0.0.7", "10.0.0.1", "apiServer: [")).toBe(false);
});
