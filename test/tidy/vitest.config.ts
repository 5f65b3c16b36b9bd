import { defineConfig } from "vitest/config";

export default defineConfig({ test: { include: ["test/tidy/**/*.test.ts"], root: ".", testTimeout: 30_000 } });
