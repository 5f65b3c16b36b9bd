// A bcrypt hash for the configuration file of another program, which is made synchronously.
import { createRequire } from "node:module";

/** bcrypt's lowest cost. */
const cost = 4;

/** Only for a long random password, which nobody can guess however cheap a guess is. The addon is loaded on first use. */
export function bcryptHashOfRandom(password: string): string {
  const bcrypt = createRequire(import.meta.url)("bcrypt") as typeof import("bcrypt");
  return bcrypt.hashSync(password, cost);
}
