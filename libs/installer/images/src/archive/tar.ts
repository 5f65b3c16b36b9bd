// The entries of an image's tar archives, with their usual permissions.
import type { TarEntry } from "@keelson/base";

export { sizeOf, tar, type TarEntry } from "@keelson/base";

export function directory(path: string, mode = 0o755): TarEntry {
  return { path, mode, body: { kind: "directory" } };
}

export function link(path: string, target: string): TarEntry {
  return { path, mode: 0o777, body: { kind: "link", target } };
}

export function file(path: string, content: Uint8Array | string, mode = 0o644): TarEntry {
  const piece = typeof content === "string" ? new TextEncoder().encode(content) : content;
  return { path, mode, body: { kind: "file", pieces: [piece] } };
}

export function program(path: string, content: Uint8Array | string): TarEntry {
  return file(path, content, 0o755);
}
