// `node test/image/main.ts [--out DIR]`: builds the test image and prints its reference and archive.
import { parseArgs } from "node:util";
import { ensureTestImage } from "./recipe.ts";

const { values } = parseArgs({ options: { out: { type: "string", default: ".keelson/images" } } });
const { reference, archive } = await ensureTestImage(values.out);
process.stdout.write(`${reference}\t${archive}\n`);
