// Runs before each test file. A property test that names no seed gets this one, so that CI gives the same result each time.
// The nightly part `fuzzing` runs all property tests with fresh seeds.
import * as fc from "fast-check";

fc.configureGlobal({ seed: 1 });
