// The serving certificate of --cert-dir, which is generated at the first start unless somebody has put one there.
import type { SelfSignedOrder } from "@keelson/ports";
import { selfSignedValidMs } from "./limits.ts";
import type { TlsFiles } from "./tls-files.ts";

export type SelfSigningWorld = {
  readonly exists: (path: string) => Promise<boolean>;
  readonly write: (path: string, text: string) => void;
  readonly create: (order: SelfSignedOrder) => Promise<{ readonly certificate: string; readonly key: string }>;
};

/** As upstream, it never replaces a file: a key without its certificate fails the start. */
export async function ensureSelfSigned(
  world: SelfSigningWorld,
  {
    serving,
    selfSignedHosts: hosts,
  }: { readonly serving: TlsFiles; readonly selfSignedHosts?: readonly string[] | undefined },
): Promise<void> {
  if (hosts === undefined || serving.certificate === undefined || serving.key === undefined) return;
  if ((await world.exists(serving.certificate)) || (await world.exists(serving.key))) return;
  const made = await world.create({ organization: "keelson-apiserver", hosts, validMs: selfSignedValidMs });
  world.write(serving.key, made.key);
  world.write(serving.certificate, made.certificate);
}
