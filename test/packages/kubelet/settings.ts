/** Inputs and addresses that the cluster and its tests share. */
import assert from "node:assert/strict";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { programVariable } from "../../../tools/harness/program.ts";

const pathIn = (variable: string): string => resolve(process.env[variable] ?? assert.fail(`set ${variable}`));

export const root: string = join(import.meta.dirname, "../../..");
export const nativeProgram: string = pathIn(programVariable);
export const lastCheckout: string = pathIn("PROCONSUL_TEST_LAST");
export const lastProgram: string = join(lastCheckout, "dist/native/proconsul");

export const hostAddress = "192.168.77.1";
export const guestAddress = "192.168.77.2";
/** CoreDNS forwards `*.consul` to this Service address. */
export const dnsAddress = "10.43.0.53";

/** The manual's registry, which the guest maps to a port of `hostAddress`. */
export const registryName = "registry.example.com";
export const registryPort = 5000;
export const repository: string = `${registryName}/proconsul`;

/** A volume is never reused, and a run takes seven. */
export const volumePaths: readonly string[] = Array.from({ length: 40 }, (_, index) => `/volumes/${index}`);

/** Each cluster has its own temporary directory. */
export const guestFolder: string = join(tmpdir(), "guest");

/** Limit of each wait. Emulation on a busy host is very slow. */
export const timeoutMs = 1_200_000;
