// The certificates of `--auto-tls` and `--peer-auto-tls`. A start generates them when they are missing or expired.
import { utf8 } from "@keelson/base";
import type { Disk, Secrets, SelfSignedOrder } from "@keelson/ports";
import type { TlsFiles } from "@keelson/process";

export type SelfSigningWorld = {
  readonly disk: Disk;
  readonly secrets: Secrets;
  readonly readFile: (path: string) => string;
  readonly createSelfSigned: (
    order: SelfSignedOrder,
  ) => Promise<{ readonly certificate: string; readonly key: string }>;
  readonly nowMs: number;
};

export async function makeSelfSigned(world: SelfSigningWorld, files: TlsFiles | undefined): Promise<void> {
  if (files?.selfSigned === undefined || (await isUsable(world, files))) return;
  const { certFile, keyFile, selfSigned } = files;
  const { certificate, key } = await world.createSelfSigned({ organization: "keelson-store", ...selfSigned });
  await world.disk.makeDirectory(certFile.replace(/\/[^/]*$/, ""));
  await write(world.disk, keyFile, key);
  await write(world.disk, certFile, certificate);
}

async function isUsable({ disk, secrets, readFile, nowMs }: SelfSigningWorld, files: TlsFiles): Promise<boolean> {
  if (!(await disk.exists(files.certFile)) || !(await disk.exists(files.keyFile))) return false;
  const certificate = readFile(files.certFile);
  const endsMs = secrets.certificateEndsMs(certificate);
  return endsMs !== undefined && endsMs > nowMs && secrets.isPair(certificate, readFile(files.keyFile));
}

async function write(disk: Disk, path: string, text: string): Promise<void> {
  const file = await disk.open(path, { create: true });
  const bytes = utf8(text);
  await file.truncate(bytes.length);
  await file.write(bytes, 0);
  await file.datasync();
  await file.close();
}
