// The Lease in kube-system with which each API server shows that it runs. As upstream, it outlives its server by an
// hour, and is then deleted by another.
import { AppError, messageOf } from "@keelson/base";
import { type KubeObject, numberAt, parseTime, stringAt } from "@keelson/api";
import type { Scope } from "@keelson/ports";
import { uuid } from "../ids.ts";
import { ensure, systemWrite, type SystemWriteParts } from "../storage/system-writes.ts";
import type { ApiserverWorld } from "../world.ts";

export type IdentityParts = SystemWriteParts & {
  readonly config: { readonly advertiseAddress: string };
  readonly world: Pick<ApiserverWorld, "hostname" | "sha256" | "telemetry">;
};

const prefix = "/registry/leases/kube-system/";
const identityLabel = "apiserver.kubernetes.io/identity";
const leaseDurationSeconds = 3_600;
const renewEveryMs = 10_000;

/** Renews the Lease until the scope stops. */
export async function holdIdentityLease(parts: IdentityParts, scope: Scope): Promise<void> {
  const { clock, entropy, hostname, sha256, telemetry } = parts.world;
  if (hostname === undefined || sha256 === undefined) return;
  // The address tells the servers of one host apart.
  const name = `apiserver-${sha256(`${hostname} ${parts.config.advertiseAddress}`).slice(0, 26)}`;
  const holderIdentity = `${name}_${uuid(entropy.bytes(16))}`;
  const hostLabel = hostname.slice(0, 63).replace(/[^a-z\d]+$/i, "");
  const labels = { [identityLabel]: "kube-apiserver", "kubernetes.io/hostname": hostLabel };
  for (; !scope.stopped; await scope.sleep(renewEveryMs)) {
    const renewTime = new Date(clock.wallMs()).toISOString().replace("Z", "000Z");
    const spec = { holderIdentity, leaseDurationSeconds, renewTime };
    const metadata = { name, namespace: "kube-system", labels };
    try {
      await renew(parts, prefix + name, { apiVersion: "coordination.k8s.io/v1", kind: "Lease", metadata, spec });
      await deleteExpired(parts);
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      telemetry.logger.log("warn", "failed to renew the server's Lease", { cause: messageOf(error) });
    }
  }
}

async function renew(parts: IdentityParts, key: string, lease: KubeObject): Promise<void> {
  if (parts.objects.inCache(key) === undefined) return ensure(parts, key, lease);
  await parts.objects.modify(key, systemWrite("Lease"), ({ object }) => ({
    kind: "write",
    object: { ...object, spec: lease["spec"] },
  }));
}

async function deleteExpired({ objects, world }: IdentityParts): Promise<void> {
  const isExpired = (lease: KubeObject): boolean => {
    const renewedMs = parseTime(stringAt(lease, "spec", "renewTime")) ?? 0;
    const endMs = renewedMs + (numberAt(lease, "spec", "leaseDurationSeconds") ?? 0) * 1000;
    return lease.metadata.labels?.[identityLabel] === "kube-apiserver" && endMs < world.clock.wallMs();
  };
  for (const { metadata } of objects.cachedBelow(`${prefix}apiserver-`).filter(isExpired)) {
    await objects.modify(prefix + metadata.name, systemWrite("Lease"), ({ object }) => ({
      kind: isExpired(object) ? "remove" : "keep",
    }));
  }
}
