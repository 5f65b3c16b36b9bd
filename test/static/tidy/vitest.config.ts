import { defineConfig } from "vitest/config";

export default defineConfig({ test: { include: ["test/static/tidy/**/*.test.ts"], root: ".", testTimeout: 30_000 } });
