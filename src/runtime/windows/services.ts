/** Queries the Service Control Manager. Source: winsvc.h. */
import { ProconsulError } from "../../lib/errors.ts";
import { windowsFunctions } from "../host/c-library.ts";
import { wideString } from "./kernel.ts";

const library = windowsFunctions("advapi32.dll", {
  CloseServiceHandle: { args: ["i64"], returns: "i32" },
  OpenSCManagerW: { args: ["ptr", "ptr", "u32"], returns: "i64" },
  OpenServiceW: { args: ["i64", "ptr", "u32"], returns: "i64" },
  QueryServiceStatus: { args: ["i64", "ptr"], returns: "i32" },
});

const access = { connect: 1, queryStatus: 4 } as const;
/** SERVICE_STATUS: its size and `dwCurrentState` in 32-bit words. */
const status = { words: 7, stateWord: 1 } as const;
/** Indexed by `dwCurrentState`. */
const states = ["unknown", "stopped", "starting", "stopping", "running", "continuing", "pausing", "paused"];

class ServiceError extends ProconsulError {
  readonly code = "os-service";
}

/** See `CheckIo.serviceState`. */
export function serviceState(name: string): string {
  const calls = library();
  const manager = calls?.OpenSCManagerW(null, null, access.connect) ?? 0n;
  if (calls === undefined || manager === 0n) throw new ServiceError("cannot connect to the service manager");
  const service = calls.OpenServiceW(manager, wideString(name), access.queryStatus);
  calls.CloseServiceHandle(manager);
  if (service === 0n) throw new ServiceError("it does not exist, or access is denied");
  const words = new Uint32Array(status.words);
  calls.QueryServiceStatus(service, words);
  calls.CloseServiceHandle(service);
  return states[words[status.stateWord] ?? 0] ?? "unknown";
}
