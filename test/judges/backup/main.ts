// `node test/judges/backup/main.ts HOST DIRECTORY`: S3 storage on a lab machine, until that loses power. DIRECTORY/bucket.json
// says how to reach it.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { startSeaweedFs } from "./seaweedfs.ts";

const [host = "127.0.0.1", directory = "."] = process.argv.slice(2);
writeFileSync(join(directory, "bucket.json"), JSON.stringify(await startSeaweedFs({ host, directory })));
