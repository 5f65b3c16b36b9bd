// Serves /controlplane: the store's members as this API server reaches them, and the expiry of its certificates.
import { parseCertificate } from "@keelson/api";
import { AppError, pemBlocks } from "@keelson/base";
import type { EtcdClient, MemberStatus } from "@keelson/etcd-client";
import type { TlsFiles } from "../tls-files.ts";
import type { ApiserverWorld, HostFiles } from "../world.ts";

export type ControlPlaneParts = {
  readonly store: Pick<EtcdClient, "members" | "history">;
  readonly config: {
    readonly advertiseAddress: string;
    readonly serving: TlsFiles;
    readonly store: { readonly tls: TlsFiles };
    readonly kubeletTlsFiles: TlsFiles;
  };
  readonly world: Pick<ApiserverWorld, "files">;
};

type CertificateStatus = { readonly purpose: string; readonly notBeforeMs: number; readonly notAfterMs: number };

type ControlPlaneStatus = {
  readonly server: string;
  readonly members: readonly MemberStatus[];
  readonly certificates: readonly CertificateStatus[];
};

export async function controlPlaneStatus({ store, config, world }: ControlPlaneParts): Promise<ControlPlaneStatus> {
  const paths = {
    "API server": config.serving.certificate,
    "Client CA": config.serving.ca,
    "Store client": config.store.tls.certificate,
    "Store CA": config.store.tls.ca,
    "Kubelet client": config.kubeletTlsFiles.certificate,
  };
  return {
    server: config.advertiseAddress,
    members: (await store.members?.()) ?? [],
    certificates: Object.entries(paths).flatMap(([purpose, path]) => statusOf(world.files, purpose, path)),
  };
}

/** Of the file's first certificate. Empty if there is none, or if the file is just being replaced. */
function statusOf(files: HostFiles | undefined, purpose: string, path: string | undefined): CertificateStatus[] {
  if (files === undefined || path === undefined) return [];
  try {
    const [block] = pemBlocks(files.readFile(path));
    const certificate = block && parseCertificate(block.bytes);
    return certificate ? [{ purpose, notBeforeMs: certificate.notBeforeMs, notAfterMs: certificate.notAfterMs }] : [];
  } catch (error) {
    if (error instanceof AppError) return [];
    throw error;
  }
}
