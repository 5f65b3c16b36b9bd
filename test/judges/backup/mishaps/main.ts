// `node test/judges/backup/mishaps/main.ts [--earlier CHECKOUT] [NAME…]`: some histories of the judge, with real members and the real
// commands. With a checkout of release 0.8.0 or later it also upgrades a store member by member while that release's backup runs.
import assert from "node:assert/strict";
import { resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { utf8 } from "@keelson/base";
import { ensureBundles } from "@keelson/supervisor";
import { etcdserverpb, holdsPrefix } from "@keelson/wire";
import { eventually, type Ran, Site } from "./site.ts";

const { values, positionals } = parseArgs({ options: { earlier: { type: "string" } }, allowPositionals: true });
const three = [1, 2, 3];

const mishaps: Record<string, (site: Site) => Promise<void>> = {
  "disk-put-back": async (site) => {
    await site.start([1]);
    await site.write(1, 3);
    await site.stop(1);
    const putBack = site.copyDisk(1);
    await site.start([1]);
    const first = site.backUp([1]);
    await site.shipped(4, 1);
    await site.shipped(await site.write(1, 5), 1);
    await first.stop();
    await site.stop(1);
    putBack();
    await site.start([1]);
    const revision = await site.write(1, 20);
    await site.members.channel(1).unary(etcdserverpb.KV.Compact, { revision, physical: true });
    const second = site.backUp([1]);
    await site.shipped(await site.write(1, 1), 2);
    await eventually("the notice", () => second.output().includes("timeline 1 cannot be continued"));
    await eventually("the check", () => /checked .* intact and of one past/.test(second.output()));
    await expectRestored(site, await site.contents(1));
    expectOutput(await site.run("backup", "verify", site.location), 0, /revision 4 .* to 9 [^]*timeline 2/);
    const inTwoHours = new Date(Date.now() + 7_200_000).toISOString();
    expectOutput(await site.restore(4, [4], `--to=${inTwoHours}`), 1, /the backup ends at 2\d{3}-/);
  },

  "volume-lost": async (site) => {
    await site.start([1]);
    const running = site.backUp([1]);
    await site.shipped(1, 1);
    await site.shipped(await site.write(1, 5), 1);
    const contents = await site.contents(1);
    await site.stop(1);
    site.loseDisk(1);
    await site.start([1]);
    const restarted = site.backUp([1]);
    for (const backup of [restarted, running])
      await eventually("the rejection", () => backup.output().includes("--claim-location"));
    await expectRestored(site, contents);
    await running.stop();
    site.backUp([1], { flags: ["--claim-location"] });
    await site.shipped(await site.write(1, 1), 2);
    await expectRestored(site, await site.contents(1));
  },

  drill: async (site) => {
    await site.start([1]);
    site.backUp([1]);
    await site.shipped(await site.write(1, 3), 1);
    const contents = await site.contents(1);
    expectOutput(await site.restore(2, [2]), 0, /restored/);
    await site.start([2]);
    site.backUp([2], { flags: ["--keep=1h"] });
    await site.shipped(await site.write(2, 1), 2);
    // The parent is idle, so only its shipper's look at the location shows that it lived on.
    await eventually("the question", async () => (await site.restore(4, [4])).code === 1);
    await site.stop(1);
    await site.shipped(await site.write(2, 1), 2);
    expectOutput(await site.restore(4, [4]), 1, /choose --timeline 1 .* or --timeline 2 .*restored from timeline 1/);
    await expectRestored(site, contents, "--timeline=1");
  },

  "third-member-late": async (site) => {
    await site.start(three);
    site.backUp(three);
    await site.shipped(1, 1);
    const revision = await site.write(1, 3);
    const tag = { key: utf8(`${holdsPrefix}good`), value: utf8(JSON.stringify({ revision })) };
    await site.members.channel(1).unary(etcdserverpb.KV.Put, tag);
    await site.shipped(await site.write(1, 2), 1);
    await eventually("the tag", async () =>
      (await site.run("backup", "verify", site.location)).output.includes("tag good"),
    );
    await site.stop(...three);
    for (const member of [1, 2]) expectOutput(await site.restore(member, three, "--to=good"), 0, /with --to good/);
    await site.start([1, 2], { cluster: three });
    await site.shipped(await site.write(1, 1), 2);
    expectOutput(await site.restore(3, three, "--to=good"), 0, /joins the store of timeline 2/);
    await site.start([3], { cluster: three });
    await site.shipped(await site.write(3, 1), 2);
    const contents = await site.contents(3);
    assert.equal(contents.length, 6);
    assert.match(contents.join(), /Holds\/good/);
    await expectRestored(site, contents);
  },
};

async function upgrade(site: Site, checkout: string): Promise<void> {
  await site.start(three, { checkout });
  const earlier = site.backUp(three, { checkout });
  await site.shipped(1, 1);
  await site.shipped(await site.write(1, 5), 1);
  await expectRestored(site, await site.contents(1));
  // As on machines, shippers of both releases run while members of both do.
  site.backUp(three);
  for (const member of three) {
    await site.stop(member);
    await site.start([member], { cluster: three });
    await site.shipped(await site.write(member, 5), 1);
  }
  await earlier.stop();
  const last = site.backUp(three);
  await site.shipped(await site.write(1, 5), 1);
  await eventually("the check", () => last.output().includes("checked"));
  await sleep(1_000);
  await expectRestored(site, await site.contents(1));
  const verified = await site.run("backup", "verify", site.location);
  expectOutput(verified, 0, /timeline 1.*\n +revision 1 .* to 26 /);
  assert.doesNotMatch(verified.output, /timeline 2/);
}

function expectOutput({ code, output }: Ran, expectedCode: number, pattern: RegExp): void {
  assert.equal(code, expectedCode, output);
  assert.match(output, pattern);
}

/** Restores the backup as member 4, and compares what that one serves. */
async function expectRestored(site: Site, contents: readonly string[], ...flags: readonly string[]): Promise<Ran> {
  const ran = await site.restore(4, [4], ...flags);
  expectOutput(ran, 0, /restored/);
  await site.start([4]);
  assert.deepEqual(await site.contents(4), contents);
  await site.stop(4);
  return ran;
}

const { earlier } = values;
if (earlier !== undefined) mishaps["upgrade"] = (site) => upgrade(site, resolve(earlier));
await ensureBundles();
for (const name of positionals.length > 0 ? positionals : Object.keys(mishaps)) {
  const mishap = mishaps[name];
  if (mishap === undefined) throw new Error(`there is no ${name}; there are: ${Object.keys(mishaps).join(", ")}`);
  await using site = await Site.create();
  try {
    await mishap(site);
    process.stdout.write(`ok     ${name}\n`);
  } catch (error) {
    process.stdout.write(`FAILED ${name}: ${error instanceof Error ? error.stack : String(error)}\n`);
    process.exitCode = 1;
  }
}
