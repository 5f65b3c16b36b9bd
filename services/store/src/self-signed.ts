// The certificates of `--auto-tls` and `--peer-auto-tls`. A start generates them when they are missing or expired.
import { type TlsFiles, writeAtomically } from "@keelson/process";
import type { StoreWorld } from "./world.ts";

export async function makeSelfSigned(world: StoreWorld, files: TlsFiles | undefined): Promise<void> {
  if (files?.selfSigned === undefined || (await isUsable(world, files))) return;
  const { certFile, keyFile, selfSigned } = files;
  const { certificate, key } = await world.createSelfSigned({ organization: "keelson-store", ...selfSigned });
  await world.disk.makeDirectory(certFile.replace(/\/[^/]*$/, ""));
  await writeAtomically(world.disk, { path: keyFile, text: key });
  await writeAtomically(world.disk, { path: certFile, text: certificate });
}

async function isUsable({ disk, secrets, readFile, clock }: StoreWorld, files: TlsFiles): Promise<boolean> {
  if (!(await disk.exists(files.certFile)) || !(await disk.exists(files.keyFile))) return false;
  const certificate = readFile(files.certFile);
  const endsMs = secrets.certificateEndsMs(certificate);
  return endsMs !== undefined && endsMs > clock.wallMs() && secrets.isPair(certificate, readFile(files.keyFile));
}
