// Arithmetic over the cluster's address ranges (IPv4).

/** The address at `offset` from the start of `cidr`. */
export function addressIn(cidr: string, offset: number): string {
  const [base = ""] = cidr.split("/");
  const number = base.split(".").reduce((sum, part) => sum * 256 + Number(part), 0) + offset;
  return [24, 16, 8, 0].map((shift) => Math.floor(number / 2 ** shift) % 256).join(".");
}

/** The ClusterIP of the Service `kubernetes`. */
export function firstAddress(serviceSubnet: string): string {
  return addressIn(serviceSubnet, 1);
}

/** The ClusterIP of the Service `kube-dns`. */
export function dnsAddress(serviceSubnet: string): string {
  return addressIn(serviceSubnet, 10);
}
