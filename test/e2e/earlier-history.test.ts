// Proves that today's commands read the exports, recordings, backups, tags, cursors and relay streams of earlier releases as
// those releases did. test/compat/record-history.ts has written each archive, with what its release printed.
import { globSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import {
  followUntil,
  jsonValuesOf,
  type Reading,
  type Readings,
  withPlaceholder,
  wordsOf,
} from "../compat/record-history.ts";
import { cliMain, keelson, onPath, startLocalCluster, temporaryDirectory } from "./local-cluster.ts";
import { unpack } from "./recorded-clusters.ts";

const archives = globSync("release-*/history.tar.gz", { cwd: join(import.meta.dirname, "../compat") });

/** The first start stores each Secret again, encrypted. That is an update after those that were recorded. */
function withoutEncryption(values: readonly unknown[], recorded: readonly unknown[]): readonly unknown[] {
  const isOfSecret = (value: unknown): boolean => JSON.stringify(value).includes('"resource":"secrets"');
  return values.filter((value, index) => index < recorded.length || !isOfSecret(value));
}

describe.each(archives)("%s", (archive) => {
  let directory: string;
  let readings: Readings;

  beforeAll(() => {
    directory = temporaryDirectory("earlier");
    unpack(archive, directory);
    readings = JSON.parse(readFileSync(join(directory, "readings.json"), "utf8")) as Readings;
  });

  afterAll(() => rmSync(directory, { recursive: true, force: true }));

  /** Today's objects may have more fields. */
  async function expectSame({ command, printed }: Reading): Promise<void> {
    const { code, out, err } = await keelson(...wordsOf(command, directory));
    expect(code, `${command}: ${err}`).toBe(0);
    expect(printed, command).not.toEqual([]);
    const values = jsonValuesOf(withPlaceholder(out, directory));
    expect(withoutEncryption(values, printed), command).toMatchObject(printed);
  }

  test("the export, the recording and both backups have the same changes", async () => {
    for (const reading of readings.ofFiles) await expectSame(reading);
  });

  test.skipIf(!onPath("nats-server"))("the cluster's tags, cursors and relay go on (needs nats-server)", async () => {
    const cluster = await startLocalCluster(["--history=0", "--history-secrets=0"], join(directory, "cluster"));
    try {
      for (const reading of readings.ofCluster) await expectSame(reading);
      await cluster.kubectl("-n", "shop", "label", "widget/one", "--overwrite", "colour=blue");
      const { command, printed } = readings.ofRelay;
      const next = { type: "io.keelson.feed.update" };
      const followed = await followUntil(cliMain, command, '"colour":"blue"');
      expect(withoutEncryption(followed, printed)).toMatchObject([...printed, next]);
    } finally {
      await cluster.down();
    }
  });
});
