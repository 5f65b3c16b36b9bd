// Turns the problems of a configuration file into the error that ends a start or refuses a reload.
import type { ConfigResult } from "@keelson/api";
import { AppError } from "@keelson/base";

export function validConfig<T>(path: string, result: ConfigResult<T>): T {
  if (result.ok) return result.value;
  throw new AppError("file.invalid", `${path}: ${result.problems.join("; ")}`);
}
