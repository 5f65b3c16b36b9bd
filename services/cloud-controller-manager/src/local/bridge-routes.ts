// The local provider's routes: those of the host that lead over the cluster's bridge.
import { AppError } from "@keelson/base";
import type { Programs } from "@keelson/ports";
import type { Routes } from "../provider.ts";

type ListedRoute = { readonly dst: string; readonly gateway?: string };

/** Its methods throw AppError `machine.command` or `program.*`. */
export function bridgeRoutes(programs: Programs, bridge: string): Routes {
  const ip = async (...args: readonly string[]): Promise<string> => {
    const { code, stdout, stderr } = await programs.run("ip", args);
    if (code !== 0) throw new AppError("machine.command", `ip ${args.join(" ")}: ${stderr.trim()}`);
    return stdout;
  };
  return {
    list: async () => {
      const listings = await Promise.all(
        ["-4", "-6"].map((family) => ip("-json", family, "route", "show", "dev", bridge)),
      );
      return listings
        .flatMap((text) => JSON.parse(text.trim() || "[]") as readonly ListedRoute[])
        .flatMap(({ dst, gateway }) => (gateway === undefined ? [] : [{ cidr: dst, nodeAddress: gateway }]));
    },
    create: async ({ cidr, nodeAddress }) =>
      void (await ip("route", "replace", cidr, "via", nodeAddress, "dev", bridge)),
    delete: async ({ cidr, nodeAddress }) =>
      void (await ip("route", "flush", "exact", cidr, "via", nodeAddress, "dev", bridge)),
  };
}
