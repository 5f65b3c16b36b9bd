// `keelson backup FILE`: everything that kubectl shows, as of one moment. The file appears under its name only when it is
// whole and was read back.
import { createWriteStream, renameSync, rmSync } from "node:fs";
import { resolve } from "node:path";
import { pipeline } from "node:stream/promises";
import { createGrpcClient } from "@keelson/adapters/grpc";
import { askControl, type ClusterReport, layoutOf } from "@keelson/supervisor";
import { flagsHelp, parseFlags } from "@keelson/process";
import { etcdserverpb } from "@keelson/wire";
import { tlsOf } from "../cluster-store.ts";
import type { Command } from "../command.ts";
import { dataDirFlag } from "./running.ts";
import { checkBackup, onlyFile, usage } from "./snapshot.ts";
import { memberForBackup } from "./tools.ts";

const limitMs = 3_600_000;

export const backupCommand: Command = {
  name: "backup",
  summary: "write the cluster's state to a file while it runs",
  help: `keelson backup FILE: one moment of all objects; keelson restore brings it back. It holds every Secret: keep it safe.

${flagsHelp(dataDirFlag)}`,
  flags: dataDirFlag,
  run: async (argv, context) => {
    const parsed = parseFlags(dataDirFlag, { argv });
    if (!parsed.ok) throw usage(parsed.problems);
    const file = onlyFile(parsed.positional);
    const report = (await askControl(
      layoutOf(resolve(parsed.values["data-dir"])).controlSocket,
      "GET",
      "/cluster",
    )) as ClusterReport;
    const channel = createGrpcClient().connect(
      memberForBackup(report).replace(/^https?:\/\//, ""),
      tlsOf(report.store),
    );
    const part = `${file}.part`;
    try {
      const stream = channel.stream(etcdserverpb.Maintenance.Snapshot, { timeoutMs: limitMs });
      stream.send({});
      stream.end();
      await pipeline(blobsOf(stream.responses), createWriteStream(part, { mode: 0o600, flush: true }));
      const { revision, totalKey, totalSize } = await checkBackup(part);
      renameSync(part, file);
      context.out(`saved ${file}: revision ${revision}, ${totalKey} keys, ${totalSize} bytes\n`);
      return 0;
    } finally {
      rmSync(part, { force: true });
      channel.close();
    }
  },
};

async function* blobsOf(responses: AsyncIterable<etcdserverpb.SnapshotResponse>): AsyncGenerator<Uint8Array> {
  for await (const { blob } of responses) yield blob;
}
