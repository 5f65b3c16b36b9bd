// Generates small clusters with few names, labels and addresses, so that policies often select pods.
import type {
  EndpointSlice,
  LabelSelector,
  Namespace,
  NetworkPolicy,
  NetworkPolicyPeer,
  NetworkPolicyPort,
  Pod,
  Service,
} from "@keelson/api";
import * as fc from "fast-check";
import type { Packet } from "./nft-reader.ts";
import type { Cluster } from "./reference-policy.ts";

const namespaceNames = ["a", "b", "c"];
const podAddresses = ["10.1.1.2", "10.1.1.3", "10.1.1.4", "10.1.2.2", "10.1.2.3", "10.1.2.4"];
const outsideAddresses = ["192.168.1.1", "192.168.1.200", "8.8.8.8"];
const addOnAddress = "192.168.1.1";
const portNumbers = [80, 81, 443, 8080];
const protocol = fc.constantFrom("TCP", "UDP", "SCTP");

const labels = fc.dictionary(fc.constantFrom("app", "tier"), fc.constantFrom("x", "y"));
const selector: fc.Arbitrary<LabelSelector> = fc.oneof(
  fc.constant({}),
  labels.map((matchLabels) => ({ matchLabels })),
  fc
    .tuple(fc.constantFrom("app", "tier"), fc.constantFrom("In", "NotIn", "Exists", "DoesNotExist"))
    .map(([key, operator]) => ({
      matchExpressions: [{ key, operator, ...(operator.endsWith("In") ? { values: ["x"] } : {}) }],
    })),
);

const block = fc.record({
  cidr: fc.constantFrom("0.0.0.0/0", "10.1.0.0/16", "10.1.1.0/24", "192.168.1.0/24", "10.1.1.3/32"),
  except: fc.subarray(["10.1.1.0/30", "192.168.1.128/25", "8.0.0.0/6", "10.1.2.3/32"]),
});
const peer: fc.Arbitrary<NetworkPolicyPeer> = fc.oneof(
  block.map((ipBlock) => ({ ipBlock })),
  selector.map((podSelector) => ({ podSelector })),
  selector.map((namespaceSelector) => ({ namespaceSelector })),
  fc.record({ podSelector: selector, namespaceSelector: selector }),
);
const port: fc.Arbitrary<NetworkPolicyPort> = fc.oneof(
  fc.record({ protocol }),
  fc.record({ port: fc.constantFrom<string | number>(...portNumbers, "http", "dns") }),
  fc.record({ protocol, port: fc.constantFrom<string | number>(...portNumbers, "http", "dns") }),
  fc.record({ protocol, port: fc.constant(80), endPort: fc.constantFrom(80, 81, 8080) }),
);
const peers = fc.array(peer, { maxLength: 2 });
const ports = fc.array(port, { maxLength: 3 });

const policy: fc.Arbitrary<NetworkPolicy> = fc.record({
  metadata: fc.record({ namespace: fc.constantFrom(...namespaceNames), name: fc.constantFrom("p", "q", "r") }),
  spec: fc.record(
    {
      podSelector: selector,
      policyTypes: fc.constantFrom(["Ingress"], ["Egress"], ["Ingress", "Egress"]),
      ingress: fc.array(fc.record({ from: peers, ports }, { requiredKeys: [] }), { maxLength: 2 }),
      egress: fc.array(fc.record({ to: peers, ports }, { requiredKeys: [] }), { maxLength: 2 }),
    },
    { requiredKeys: ["podSelector"] },
  ),
});

const containerPort = fc.record({
  name: fc.constantFrom("http", "dns"),
  protocol: fc.constantFrom("TCP", "UDP"),
  containerPort: fc.constantFrom(...portNumbers),
});
const pod: fc.Arbitrary<Pod> = fc
  .record({
    address: fc.constantFrom(...podAddresses),
    namespace: fc.constantFrom(...namespaceNames),
    labels,
    ports: fc.uniqueArray(containerPort, { maxLength: 2, selector: ({ name, protocol: one }) => `${name}/${one}` }),
  })
  .map(({ address, namespace, labels: own, ports: named }) => ({
    metadata: { namespace, name: `at-${address}`, labels: own },
    spec: { nodeName: nodeOf(address), containers: [{ name: "c", ports: named }] },
    status: { podIP: address, phase: "Running" },
  }));

export const arbitraryCluster: fc.Arbitrary<Cluster> = fc.record({
  namespaces: fc.tuple(
    ...namespaceNames.map((name): fc.Arbitrary<Namespace> =>
      labels.map((own) => ({ metadata: { name, labels: own } })),
    ),
  ),
  pods: fc.uniqueArray(pod, { minLength: 2, maxLength: 6, selector: ({ status }) => status?.podIP }),
  policies: fc.uniqueArray(policy, {
    maxLength: 4,
    selector: ({ metadata }) => `${metadata.namespace}/${metadata.name}`,
  }),
  services: labels.map((own): readonly Service[] => [{ metadata: { namespace: "c", name: "add-on", labels: own } }]),
  slices: fc.constant<readonly EndpointSlice[]>([
    {
      metadata: { namespace: "c", name: "add-on-1", labels: { "kubernetes.io/service-name": "add-on" } },
      addressType: "IPv4",
      endpoints: [{ addresses: [addOnAddress] }],
    },
  ]),
});

/** Every relevant packet: to pods, to external addresses, and to the add-on through its Service. */
export const everyPacket: readonly Packet[] = [...podAddresses, ...outsideAddresses].flatMap((from) =>
  [...podAddresses, ...outsideAddresses].flatMap((to) =>
    ["tcp", "udp", "sctp"].flatMap((transport) =>
      portNumbers.map((port, index) => {
        const asked = to === addOnAddress ? (portNumbers[index + 1] ?? port) : port;
        return { from, to, protocol: transport, port, asked };
      }),
    ),
  ),
);

/** `n1` has 10.1.1.0/24, `n2` has 10.1.2.0/24; undefined outside. */
export function nodeOf(address: string): "n1" | "n2" | undefined {
  if (!address.startsWith("10.1.")) return undefined;
  return address.startsWith("10.1.1.") ? "n1" : "n2";
}
