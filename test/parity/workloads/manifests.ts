// Parts of manifests that many scenarios need.
import type { Container, ExecAction } from "@keelson/api";

/** On every node. It has busybox; its default command serves the pod's name over HTTP on port 80, or on $PORT. */
export const image = "keelson.local/web:1";

/** Does nothing, and exits with 0 on SIGTERM. */
export const idle = "trap 'exit 0' TERM; sleep 3600 & wait";

/** The action of an exec probe or hook. */
export function sh(script: string): ExecAction & { readonly command: readonly string[] } {
  return { command: ["sh", "-c", script] };
}

/** A container that runs a shell script. */
export function shell(name: string, script: string = idle, more: Partial<Container> = {}): Container {
  return { name, image, ...sh(script), ...more };
}

/**
 * An image that must be pulled from the suite's registry (harness/registry.ts). `private` needs a login, `slow` takes 8 s,
 * and `missing` does not exist. `name` is a repository with a tag; nodes keep what other scenarios pulled under that name.
 */
export function pulled(behaviour: "public" | "private" | "slow" | "missing", name: string): string {
  return `registry.test/${behaviour}/${name}`;
}
