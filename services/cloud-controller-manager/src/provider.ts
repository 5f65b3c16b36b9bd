// What the controllers need from a cloud. Every call must be idempotent, and rejects if its outcome is not certain.
import type { LoadBalancerIngress, Node, NodeAddress, Service } from "@keelson/api";

export interface CloudProvider {
  /** The scheme of its provider IDs. Nodes with another scheme are left alone. */
  readonly name: string;
  /** The node's machine, by its provider ID or else its name. Undefined only if it certainly does not exist. */
  instanceOf(node: Node): Promise<Instance | undefined>;
  /** Undefined if the cloud does not route pod traffic. */
  readonly routes: Routes | undefined;
  readonly loadBalancers: LoadBalancers | undefined;
}

export type Instance = {
  readonly providerId: string;
  readonly isShutDown: boolean;
  readonly addresses: readonly NodeAddress[];
  readonly instanceType?: string | undefined;
  readonly region?: string | undefined;
  readonly zone?: string | undefined;
};

/** A route to a node's pod CIDR. */
export type Route = { readonly cidr: string; readonly nodeAddress: string };

export interface Routes {
  list(): Promise<readonly Route[]>;
  create(route: Route): Promise<void>;
  delete(route: Route): Promise<void>;
}

export type LoadBalancer = {
  readonly ingress: readonly LoadBalancerIngress[];
  /** The cloud only reserves the addresses, and the nodes' proxies announce them. */
  readonly isAnnouncedByNodes: boolean;
};

export interface LoadBalancers {
  /** Creates or updates the Service's load balancer, with `nodes` as its backends. */
  ensure(service: Service, nodes: readonly Node[]): Promise<LoadBalancer>;
  /** Resolves also if there is none. */
  delete(service: Service): Promise<void>;
}
