// The error for a file that is not a valid bbolt database.
import { AppError } from "@keelson/base";

export function damaged(problem: string): AppError {
  return new AppError("bolt.damaged", `the database is damaged: ${problem}`);
}
