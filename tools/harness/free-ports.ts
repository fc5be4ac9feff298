/** The repository's tests use the same port allocator as the SDK. */
export { freePortRun } from "../../src/sdk/free-ports.ts";
