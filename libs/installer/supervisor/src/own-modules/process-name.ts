// Names this process for `top`, `ps -o comm` and the kernel's OOM report, where Node.js gives every process the same name.
// Setting `process.title` instead would overwrite the command line, by which supervisors and operators find a process.
import { writeFileSync } from "node:fs";

/** Programs that are not called `keelson-<folder>`. */
const programNames: Readonly<Record<string, string>> = { cli: "keelson", "kube-proxy": "keelson-proxy" };

/** `service`: a folder under services/. Linux keeps the first 15 characters, as in `keelson-apiserv`. */
export function nameProcess(service: string): void {
  try {
    writeFileSync("/proc/self/comm", programNames[service] ?? `keelson-${service}`);
  } catch {
    // only Linux has this file
  }
}
