// The tools of a shell image: Debian's busybox-static, one program under some 270 names.
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { AppError } from "@keelson/base";
import { directory, file, link, program, type TarEntry } from "../archive/tar.ts";

const BUSYBOX = "/bin/busybox";

/** The usual PATH, so that scripts for any distribution work. */
export const searchPath = "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

/**
 * A root filesystem with the busybox tools. Throws AppError `images.no-busybox` if this machine has no statically
 * linked busybox.
 */
export function busyboxFiles(): TarEntry[] {
  const binary = readStaticBusybox();
  const names = execFileSync(BUSYBOX, ["--list"], { encoding: "utf8" })
    .split("\n")
    .filter((name) => name !== "" && name !== "busybox")
    .sort();
  return [
    directory("bin"),
    program("bin/busybox", binary),
    ...names.map((name) => link(`bin/${name}`, "busybox")),
    directory("etc"),
    file("etc/passwd", "root:x:0:0:root:/root:/bin/sh\nnobody:x:65534:65534:nobody:/:/bin/false\n"),
    file("etc/group", "root:x:0:\nnogroup:x:65534:\n"),
    directory("root", 0o700),
    link("sbin", "bin"),
    directory("tmp", 0o1777),
    directory("usr"),
    link("usr/bin", "../bin"),
    link("usr/sbin", "../bin"),
    directory("var"),
    link("var/run", "../run"),
    directory("run"),
  ];
}

function readStaticBusybox(): Uint8Array {
  const advice = "install Debian's busybox-static (apt-get install busybox-static)";
  let binary: Uint8Array;
  try {
    binary = readFileSync(BUSYBOX);
  } catch (cause) {
    throw new AppError("images.no-busybox", `there is no ${BUSYBOX}: ${advice}`, { cause });
  }
  if (needsLibraries(binary))
    throw new AppError("images.no-busybox", `${BUSYBOX} is dynamically linked and cannot run in an image: ${advice}`);
  return binary;
}

/** Whether a 64-bit ELF program is dynamically linked, that is, names an interpreter. */
function needsLibraries(elf: Uint8Array): boolean {
  const view = new DataView(elf.buffer, elf.byteOffset, elf.byteLength);
  const first = Number(view.getBigUint64(32, true));
  const size = view.getUint16(54, true);
  const count = view.getUint16(56, true);
  const PT_INTERP = 3;
  return Array.from({ length: count }, (_, i) => view.getUint32(first + i * size, true)).includes(PT_INTERP);
}
