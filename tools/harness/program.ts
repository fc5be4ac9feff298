import { join } from "node:path";

/** Environment variable that overrides `program` for a test run. */
export const programVariable = "PROCONSUL_TEST_PROGRAM";
/** Environment variable that names a native executable, which `test/native` would otherwise build. */
export const nativeVariable = "PROCONSUL_TEST_NATIVE";

/**
 * The `proconsul` executable for tests: the one that `npm test` builds, which starts in half the CPU time, or else the
 * launcher.
 */
export const program: string =
  process.env[programVariable] ?? join(import.meta.dirname, "../../bin/proconsul");
