// Runs before every end-to-end test file: the programs that it starts run from their bundles.
import { bundledEnvironment } from "../runners/suite/bundled-programs.ts";

Object.assign(process.env, await bundledEnvironment());
