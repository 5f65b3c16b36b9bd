// An API server.
import type { ProcessSpec } from "@keelson/supervisor";
import { historyIndexBytesFor } from "./history.ts";
import { type EventLogAccess, eventLogFlags, type Instance, serviceProcess, type TlsFiles } from "./instance.ts";
import { type LogStoreAccess, logStoreFlags } from "./nats/log-store.ts";

export type ApiserverOptions = {
  readonly bindAddress: string;
  readonly extraBindAddresses?: readonly string[];
  readonly advertiseAddress: string | undefined;
  /** Its IPv4 address, where `advertiseAddress` is IPv6. */
  readonly secondaryAdvertiseAddress?: string | undefined;
  readonly port: number;
  /** What `keelson status` shows. */
  readonly url: string;
  readonly serviceCidr: string;
  readonly dnsDomain: string;
  readonly storeUrls: readonly string[];
  /** Membership can change, so the API server syncs its endpoints from the member list. */
  readonly followsStoreMembers?: boolean;
  /** The size of the store's archive. */
  readonly historyBytes?: number | undefined;
  readonly storeTls: TlsFiles | undefined;
  readonly servingTls: TlsFiles;
  readonly kubeletTls: TlsFiles;
  readonly frontProxyTls: TlsFiles & { readonly commonName: string };
  readonly serviceAccountKeys: { readonly publicFile: string; readonly keyFile: string };
  /** The generated keys that encrypt Secrets. The file need not exist yet. */
  readonly keyringFile?: string | undefined;
  /** As `--disable` names them. */
  readonly disabled?: readonly string[] | undefined;
  /** Where other machines download loaded images from. */
  readonly imageArchiveDir?: string;
  readonly eventLog: EventLogAccess | undefined;
  readonly logStore?: LogStoreAccess | undefined;
  /** The metrics address of the proxy on the same machine, if one runs there. */
  readonly nodeProxyAddress?: string | undefined;
};

export function apiserverSpec(instance: Instance, options: ApiserverOptions): ProcessSpec {
  const { storeTls, servingTls, kubeletTls, frontProxyTls, serviceAccountKeys } = options;
  const flags = {
    "etcd-servers": options.storeUrls,
    "etcd-auto-sync-interval": options.followsStoreMembers === true ? "5s" : undefined,
    "etcd-cafile": storeTls?.caFile,
    "etcd-certfile": storeTls?.certFile,
    "etcd-keyfile": storeTls?.keyFile,
    "etcd-compaction-interval": 0, // the store compacts by its own retention
    "history-index-bytes": historyIndexBytesFor(options.historyBytes),
    "bind-address": options.bindAddress,
    "extra-bind-addresses": options.extraBindAddresses,
    "advertise-address": options.advertiseAddress,
    "secondary-advertise-address": options.secondaryAdvertiseAddress,
    "secure-port": options.port,
    "tls-cert-file": servingTls.certFile,
    "tls-private-key-file": servingTls.keyFile,
    "client-ca-file": servingTls.caFile,
    "enable-bootstrap-token-auth": true,
    "service-account-issuer": `https://kubernetes.default.svc.${options.dnsDomain}`,
    "service-account-key-file": serviceAccountKeys.publicFile,
    "service-account-signing-key-file": serviceAccountKeys.keyFile,
    "default-encryption-config": options.keyringFile,
    "service-cluster-ip-range": options.serviceCidr,
    "kubelet-certificate-authority": kubeletTls.caFile,
    "kubelet-client-certificate": kubeletTls.certFile,
    "kubelet-client-key": kubeletTls.keyFile,
    "proxy-client-cert-file": frontProxyTls.certFile,
    "proxy-client-key-file": frontProxyTls.keyFile,
    "requestheader-client-ca-file": frontProxyTls.caFile,
    "requestheader-allowed-names": frontProxyTls.commonName,
    "image-archive-dir": options.imageArchiveDir,
    "node-proxy-address": options.nodeProxyAddress,
    "authorization-mode": "Node,RBAC",
    ...(options.disabled?.includes("storage") === true && { "local-path-storage-class": false }),
    ...(options.disabled?.includes("metrics") === true && { "runtime-config": "metrics.k8s.io/v1beta1=false" }),
    ...eventLogFlags(options.eventLog),
    ...logStoreFlags(options.logStore),
  };
  return serviceProcess(instance, {
    service: "apiserver",
    kind: "apiserver",
    stage: 1,
    flags,
    address: options.url,
  });
}
