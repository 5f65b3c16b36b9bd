// Starts the workers, searches, and leaves nothing running.
import { createCa, issueCertificate } from "@keelson/pki";
import { AppError } from "@keelson/base";
import { rejectOtherCluster } from "./run/environment.ts";
import { Programs } from "./run/programs.ts";
import { startWorker, type WorkerOptions } from "./run/worker.ts";
import { Search, type SearchOptions, type SearchResult } from "./search/search.ts";

export type OperatorTest = Omit<SearchOptions, "lastStep"> &
  Pick<WorkerOptions, "command" | "scenario" | "env" | "nodes" | "webhookPort" | "signal"> & {
    readonly workers: number;
  };

/** Throws AppError `chaos.*` if there can be no verdict, and the signal's error if it is aborted before any finding. */
export async function testOperator(test: OperatorTest): Promise<SearchResult> {
  rejectOtherCluster(test.command);
  await using cleanup = new AsyncDisposableStack();
  const programs = cleanup.adopt(new Programs(), (one) => one.close());
  const ca = await createCa("keelson-chaos");
  const names = { dnsNames: ["localhost"], addresses: ["127.0.0.1"] };
  const tls = {
    ...(await issueCertificate(ca, { commonName: "localhost", ...names, usage: ["server"] })),
    ca: ca.certificate,
  };
  const ending = new AbortController();
  const signal = AbortSignal.any([test.signal, ending.signal]);
  try {
    test.onProgress(`starting ${test.workers === 1 ? "a test cluster" : `${test.workers} test clusters`}`);
    const start = (index: number) => startWorker({ ...test, index, tls, programs, signal, cleanup });
    const starts = [start(0), ...Array.from({ length: test.workers - 1 }, (_, index) => start(index + 1))] as const;
    // A cluster that is still starting has to be known before all are stopped.
    await Promise.allSettled(starts);
    const result = await new Search(await Promise.all(starts), {
      ...test,
      lastStep: test.scenario.steps.length,
    }).perform();
    if (result.seeds > 0) return result;
    throw new AppError(
      "chaos.scenario",
      "there is no fault to inject: in this scenario, the operator does nothing that the chosen faults apply to",
    );
  } finally {
    ending.abort();
  }
}
