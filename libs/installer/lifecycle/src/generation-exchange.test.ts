// Proves which records a machine accepts and what it does about them, whom it tells, and which stores it waits for.
import { describe, expect, test } from "vitest";
import type { GenerationRecord } from "./generation.ts";
import { type Announcement, GenerationExchange } from "./generation-exchange.ts";
import { broadcastEveryTicks, peersMax } from "./limits.ts";
import type { ClusterSettings, MachineRole, MachineSettings } from "./settings.ts";

const self = "10.0.0.1";
const former = "10.0.0.2";
const rejoined = "10.0.0.3";
const stranger = "10.0.0.4";
const restored = { generation: 5, formerControlPlanes: [self, former, rejoined] };
const api = { hosts: [rejoined], isUnreachable: false };

function record(number: number, change: Partial<GenerationRecord> = {}): GenerationRecord {
  return { cluster: "ours", number, token: "token", signature: `valid ${number}`, ...change };
}

function machine(role: MachineRole, cluster: Partial<ClusterSettings> = {}, saved?: GenerationRecord) {
  const settings = { role, address: self, cluster: { id: "ours", storeToken: "token", ...cluster } } as MachineSettings;
  return new GenerationExchange(settings, saved, {
    sign: () => (cluster.generation === undefined ? undefined : record(cluster.generation)),
    isAuthentic: ({ signature }) => signature.startsWith("valid"),
  });
}

function controlPlane(generation?: GenerationRecord, address = stranger): Announcement {
  return { address, servesApi: true, generation };
}

function worker(generation?: GenerationRecord): Announcement {
  return { address: stranger, servesApi: false, generation };
}

function kinds(exchange: GenerationExchange, announcement: Announcement): readonly string[] {
  return exchange.receive(announcement).map(({ kind }) => kind);
}

describe("receiving", () => {
  test("a control plane saves a newer generation before it halts, and then passes it on", () => {
    const exchange = machine("control-plane");
    expect(exchange.announcement()).toMatchObject({ servesApi: true, generation: undefined });
    expect(exchange.receive(worker(record(5)))).toEqual([{ kind: "save", record: record(5) }, { kind: "halt" }]);
    expect(exchange.announcement()).toMatchObject({ servesApi: false, generation: record(5) });
    expect(machine("control-plane", {}, record(5)).announcement()).toEqual(exchange.announcement());
  });

  test("its own generation does not halt it, and of two with one number the greater token wins", () => {
    const exchange = machine("control-plane", restored);
    expect(kinds(exchange, controlPlane(record(5)))).toEqual(["save", "use-api-server"]);
    expect(kinds(exchange, controlPlane(record(5, { token: "a", signature: "valid a" })))).toEqual([]);
    expect(kinds(exchange, worker(record(5, { token: "z", signature: "valid z" })))).toEqual(["save", "halt"]);
  });

  test("a worker drops the old API servers once, and takes none of them back from a late message", () => {
    const exchange = machine("worker");
    expect(kinds(exchange, controlPlane())).toEqual(["use-api-server"]);
    expect(kinds(exchange, controlPlane(record(5)))).toEqual(["save", "drop-api-servers", "use-api-server"]);
    expect(kinds(exchange, controlPlane(record(5)))).toEqual(["use-api-server"]);
    expect(kinds(exchange, controlPlane(record(4)))).toEqual([]);
    expect(kinds(exchange, controlPlane())).toEqual([]);
    expect(exchange.newest).toEqual(record(5));
  });

  test("a worker that joined the restored cluster keeps its API servers", () => {
    expect(kinds(machine("worker", restored), worker(record(5)))).toEqual(["save"]);
  });

  test.each([
    ["a wrong signature", record(9, { signature: "forged" })],
    ["the signature of the saved record", record(9, { signature: "valid 5" })],
    ["the ID of another cluster with the same CA", record(9, { cluster: "theirs" })],
  ])("a record with %s has no effect", (_, forged) => {
    const exchange = machine("control-plane", restored, record(5));
    expect(exchange.receive(controlPlane(forged))).toEqual([]);
    expect(exchange.newest).toEqual(record(5));
  });

  test("only a worker that knows no cluster ID accepts any ID", () => {
    const withoutId = { id: undefined } as unknown as ClusterSettings;
    expect(kinds(machine("worker", withoutId), worker(record(5)))).toEqual(["save", "drop-api-servers"]);
    expect(kinds(machine("worker"), worker(record(5, { cluster: "theirs" })))).toEqual([]);
    expect(kinds(machine("control-plane", withoutId), worker(record(5)))).toEqual([]);
  });

  test("a new signature replaces the saved one only when a CA rotation has made that invalid", () => {
    const resigned = record(5, { signature: "valid again" });
    const rotated = machine("worker", {}, record(5, { signature: "of the old CA" }));
    expect(rotated.receive(worker(resigned))).toEqual([{ kind: "save", record: resigned }]);
    expect(machine("worker", {}, record(5)).receive(worker(resigned))).toEqual([]);
  });
});

describe("ticks", () => {
  const sendsOf = (exchange: GenerationExchange, view = api) =>
    Array.from({ length: broadcastEveryTicks }, () => exchange.tick(view));

  test("a restored control plane always tells the former ones, and now and then asks everybody", () => {
    const sends = sendsOf(machine("control-plane", restored));
    const tell = { to: [former], asks: false };
    expect(sends.pop()).toEqual([{ to: [rejoined], asks: true }, tell]);
    expect(sends).toEqual(sends.map(() => [tell]));
  });

  test("any control plane keeps telling the Nodes that are not Ready, unless it is superseded", () => {
    const view = { ...api, silentNodes: [stranger] };
    expect(sendsOf(machine("control-plane"), view).flat()).toEqual([{ to: [stranger], asks: false }]);
    expect(sendsOf(machine("control-plane", restored, record(6)), view).flat()).toEqual([]);
  });

  test("a worker without the API also asks the machines that it has heard from", () => {
    const view = { hosts: [], isUnreachable: true, heardFrom: [stranger] };
    expect(machine("worker").tick(view)).toEqual([{ to: [stranger], asks: true }]);
  });

  test("without the API it tells the addresses that have joined again, too", () => {
    expect(machine("control-plane", restored).tick({ ...api, isUnreachable: true })).toEqual([
      { to: [rejoined], asks: true },
      { to: [former, rejoined], asks: false },
    ]);
  });

  test.each([
    ["a control plane that was never restored", machine("control-plane")],
    ["a superseded control plane", machine("control-plane", restored, record(6))],
    ["a worker", machine("worker", restored)],
  ])("%s sends only while the API is unreachable", (_, exchange) => {
    expect(sendsOf(exchange).flat()).toEqual([]);
    expect(exchange.tick({ ...api, isUnreachable: true })).toEqual([{ to: [rejoined], asks: true }]);
  });
});

describe("a round before the store starts", () => {
  test("it asks every known address, and suspects the former ones that the API does not list", () => {
    const exchange = machine("control-plane", restored);
    expect(new Set(exchange.question(api).to)).toEqual(new Set([former, rejoined]));
    expect(exchange.suspects(api)).toEqual([former]);
    expect(machine("control-plane").suspects(api)).toEqual([]);
  });

  test("what a control plane says in this round overrides the lists", () => {
    const exchange = machine("control-plane", restored);
    exchange.receive(controlPlane(record(5), former));
    exchange.receive(controlPlane(undefined, rejoined));
    exchange.receive(controlPlane(record(4), stranger));
    expect(exchange.suspects(api)).toEqual([rejoined, stranger]);
    exchange.beginRound();
    expect(exchange.suspects(api)).toEqual([former]);
  });

  test("an old control plane that the question itself has superseded is a suspect, and a worker is not", () => {
    const exchange = machine("control-plane", restored);
    const replyOf = (role: MachineRole): Announcement => {
      const other = machine(role);
      other.receive(exchange.announcement());
      return { ...other.announcement(), address: stranger };
    };
    exchange.receive(replyOf("worker"));
    expect(exchange.suspects(api)).toEqual([former]);
    exchange.receive(replyOf("control-plane"));
    expect(exchange.suspects(api)).toEqual([former, stranger]);
  });

  test("senders cannot make the list of suspects grow without bound", () => {
    const exchange = machine("control-plane", { generation: 5 });
    for (let i = 0; i < 2 * peersMax; i++) exchange.receive(controlPlane(undefined, `10.0.1.${i}`));
    expect(exchange.suspects(api)).toHaveLength(peersMax);
  });
});
