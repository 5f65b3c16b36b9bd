// Proves that stale conntrack entries are deleted only after a change that concerns them, and with few runs of conntrack.
import { forwardsOf } from "@keelson/netrules";
import type { Programs } from "@keelson/ports";
import { silentTelemetry } from "@keelson/sim";
import { expect, test } from "vitest";
import { ConntrackCleaner } from "./conntrack-cleaner.ts";

const attempt =
  "tcp 6 48 SYN_SENT src=10.0.0.7 dst=10.96.0.9 sport=4000 dport=80 [UNREPLIED] src=10.96.0.9 dst=10.0.0.7 sport=80 dport=4000";

test("an attempt without DNAT is deleted when its address gets endpoints", async () => {
  const verbs: unknown[] = [];
  const programs: Programs = {
    run: (_, [verb]) => {
      verbs.push(verb);
      return Promise.resolve({ code: 0, stdout: attempt, stderr: "" });
    },
  };
  const cleaner = new ConntrackCleaner(programs, silentTelemetry.logger);
  const verbsAfter = async (...addresses: readonly string[]): Promise<unknown[]> => {
    const service = {
      metadata: { namespace: "a", name: "b" },
      spec: { clusterIP: "10.96.0.9", ports: [{ port: 80 }] },
    };
    const slice = {
      metadata: {},
      addressType: "IPv4",
      ports: [{ port: 80 }],
      endpoints: addresses.map((one) => ({ addresses: [one] })),
    };
    cleaner.note(new Map([["a/b", forwardsOf(service, [slice], { name: "node", zone: undefined })]]));
    await cleaner.clean();
    return verbs.splice(0);
  };
  expect(await verbsAfter()).toEqual([]);
  expect(await verbsAfter("10.0.0.1")).toEqual(["-L", "-D"]);
  expect(await verbsAfter("10.0.0.1", "10.0.0.2")).toEqual([]);
});

test("the flows of an endpoint that has left every Service are deleted in one run, before the others are listed", async () => {
  const flow = (service: string, endpoint: string): string =>
    `udp 17 29 src=10.0.0.7 dst=${service} sport=4000 dport=53 src=${endpoint} dst=10.0.0.7 sport=53 dport=4000`;
  let flows = ["10.96.0.1", "10.96.0.2"].flatMap((ip) => [flow(ip, "10.0.0.1"), flow(ip, "10.0.0.2")]);
  const runs: string[] = [];
  const programs: Programs = {
    run: (_, args) => {
      runs.push([args[0], ...args.slice(5)].join(" "));
      if (args.includes("--dst-nat")) flows = flows.filter((line) => !line.includes(`src=${args.at(-1)} `));
      return Promise.resolve({ code: 0, stdout: flows.join("\n"), stderr: "" });
    },
  };
  const cleaner = new ConntrackCleaner(programs, silentTelemetry.logger);
  const change = (clusterIP: string, ...addresses: string[]): void => {
    const ports = [{ port: 53, protocol: "UDP" }];
    const slice = {
      metadata: {},
      addressType: "IPv4",
      ports,
      endpoints: addresses.map((one) => ({ addresses: [one] })),
    };
    const service = { metadata: { namespace: "a", name: "b" }, spec: { clusterIP, ports } };
    cleaner.note(new Map([[clusterIP, forwardsOf(service, [slice], { name: "node", zone: undefined })]]));
  };
  for (const ip of ["10.96.0.1", "10.96.0.2"]) change(ip, "10.0.0.1", "10.0.0.2");
  await cleaner.clean();
  runs.length = 0;
  change("10.96.0.1", "10.0.0.2");
  change("10.96.0.2", "10.0.0.3");
  await cleaner.clean();
  expect(runs).toEqual([
    "-D --dst-nat --reply-src 10.0.0.1",
    "-L",
    "-D --orig-dst 10.96.0.2 --orig-port-dst=53 --reply-src 10.0.0.2 --reply-port-src=53",
  ]);
  // A UDP flow also ends when its Service loses the last endpoint.
  change("10.96.0.1");
  await cleaner.clean();
  expect(flows).toEqual([]);
});

test("flows to an endpoint that is added during a cleanup are kept", async () => {
  const ports = [{ port: 53, protocol: "UDP" }];
  const service = { metadata: { namespace: "a", name: "b" }, spec: { clusterIP: "10.96.0.1", ports } };
  const stdout =
    "udp 17 29 src=10.0.0.7 dst=10.96.0.1 sport=4000 dport=53 src=10.0.0.2 dst=10.0.0.7 sport=53 dport=4000";
  const verbs: unknown[] = [];
  const run: Programs["run"] = (_, [verb]) => {
    verbs.push(verb);
    return Promise.resolve({ code: 0, stdout, stderr: "" });
  };
  const cleaner = new ConntrackCleaner({ run }, silentTelemetry.logger);
  const write = (...addresses: string[]) => {
    const endpoints = addresses.map((one) => ({ addresses: [one] }));
    const slice = { metadata: {}, addressType: "IPv4", ports, endpoints };
    cleaner.note(new Map([["a/b", forwardsOf(service, [slice], { name: "node", zone: undefined })]]));
    return cleaner.clean();
  };
  await Promise.all([write("10.0.0.1"), write("10.0.0.1", "10.0.0.2")]);
  expect(verbs).toEqual(["-L", "-L"]);
});
