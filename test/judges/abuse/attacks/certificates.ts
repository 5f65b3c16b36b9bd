// Callers with no certificate or a foreign one, on ports that require one.
import { createGrpcClient } from "@keelson/adapters";
import { createCa, issueCertificate } from "@keelson/pki";
import { RpcError, type TlsMaterial } from "@keelson/ports";
import { etcdserverpb, raftpb } from "@keelson/wire";
import type { Attack, Target } from "../attack.ts";

const { Maintenance } = etcdserverpb;

export const certificateAttacks: readonly Attack[] = [
  {
    name: "callers without a proper certificate",
    only: "tls",
    run: async (target) => {
      const ca = target.cluster.clientTls?.ca ?? "";
      const authority = await createCa("somebody else");
      const foreign = await issueCertificate(authority, { commonName: "root", usage: ["client"] });
      while (target.going) {
        await refused(target, { ca });
        await refused(target, { ca, ...foreign });
        const bare = target.connect("client", { alpn: ["h2"] });
        await Promise.race([bare.closed, target.pause(300)]);
        bare.destroy();
      }
    },
  },
];

/** Both ports must reject the caller before any response. */
async function refused(target: Target, tls: Partial<TlsMaterial>): Promise<void> {
  for (const portKind of ["client", "peer"] as const) {
    const channel = createGrpcClient().connect(`127.0.0.1:${target.port(portKind)}`, tls);
    const call =
      portKind === "client"
        ? channel.unary(Maintenance.Status, {}, { timeoutMs: 1_000 })
        : channel.unary(raftpb.Transport.Describe, {}, { timeoutMs: 1_000 });
    const answered = await call.then(
      () => true,
      (error: unknown) => {
        if (!(error instanceof RpcError)) throw error;
        return false;
      },
    );
    channel.close();
    if (answered) throw new Error(`the ${portKind} port answered a caller without a proper certificate`);
  }
}
