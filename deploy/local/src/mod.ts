// A cluster on one machine: certificates, process table, supervisor. What `keelson up` is made of.
export { ensureBundles } from "./bundles/make.ts";
export { startCluster, type RunningCluster, type StartHooks } from "./cluster.ts";
export {
  askControl,
  clearCluster,
  type ClusterOptions,
  type ClusterReport,
  type Layout,
  layoutOf,
  logPlace,
  type MemberReport,
  type NodeReport,
  parseStoreUp,
  parseUp,
  type ProcessAction,
  processActions,
  type ProcessKind,
  type ProcessReport,
  type ProcessState,
  type Role,
  sourceEnding,
  stopLeftovers,
  storeUpFlags,
  storeUpHelp,
  upFlags,
  upHelp,
  type UpParse,
  type UpRequest,
  usualDataDir,
} from "./up.ts";
export { type MemberToRestore, restoreCluster } from "./restore.ts";
export { findNatsServer } from "./nats-servers.ts";
export {
  certificatesIn,
  createAuthority,
  createSigningKey,
  issueCertificate,
  type KeyPair,
  type LeafSubject,
  type Life,
  lifeOf,
} from "./pki/authority.ts";
export { advanceAuthorities, ensureAuthorities, type FindHeir } from "./pki/authorities.ts";
export {
  type AuthorityFiles,
  type Certificates,
  type Held,
  heldInFiles,
  isForeign,
  renew,
  renewDue,
  signerOf,
} from "./pki/certificates.ts";
export { certificateWarnings, type Expiration, type Expirations, expirationsOf } from "./pki/expirations.ts";
export { purposeOf } from "./pki/purposes.ts";
export { keepRenewed } from "./pki/keep-renewed.ts";
export { localCertificates } from "./certificates.ts";
export { reloadNatsServers, tellNatsServers } from "./nats/tell-servers.ts";
export { componentUsers, ensureClusterPki, nodeUser } from "./pki/cluster-pki.ts";
// What a machine of a larger cluster is made of, too.
export { type Backend, type Relayed, serveFront } from "./balancer.ts";
export { environment as environmentOf, ownProcess, type ProcessHome, render } from "./components/contract.ts";
export { serveControl } from "./control.ts";
export { reportOf } from "./describe.ts";
export { renderKubeconfig } from "./kubeconfig.ts";
export { containerdConfig } from "./machines/containerd-config.ts";
export { cniFolder, nodePrograms, whyNoContainers } from "./machines/containers-possible.ts";
export { mayProtectFromOom } from "./machines/oom-score.ts";
export { natsConfig, natsEnvironment } from "./nats/config.ts";
export { type NatsUserClass, natsUserClasses } from "./nats/permissions.ts";
export { createNatsUserKey, natsUserKeyOf } from "@keelson/adapters/nkey";
export { accepts, portIsFreeAt } from "./probes.ts";
export type { Probe, ProcessSpec } from "./process-spec.ts";
export { findProgram } from "./program-path.ts";
export { createSupervisor, type Supervisor } from "./supervisor.ts";
export { writeWhole } from "./whole-file.ts";
