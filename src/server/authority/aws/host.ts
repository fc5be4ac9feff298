/** Adapts the providers' host to AWS clients. */
import { awsRetries } from "../../../aws/replies.ts";
import { withRetries } from "../../../lib/http-retry.ts";
import type { VendorHost } from "../../../ports/vendor-host.ts";
import type { ExternalProviderDeps } from "../external.ts";

/** Calls of the result trust `AWS_CA_BUNDLE`, and are retried on throttling until `stopped` aborts. */
export function awsHost({ host, clock, rng }: ExternalProviderDeps, stopped: AbortSignal): VendorHost {
  const sleeper = { clock, rng, signal: stopped };
  const tls = { caFile: host.environment("AWS_CA_BUNDLE") };
  return {
    environment: (name) => host.environment(name),
    readFile: (path) => host.readFile(path),
    run: (program) => host.run(program),
    // A signature stays valid for five minutes, far longer than all retries.
    call: (call) => withRetries(() => host.http(call, tls), awsRetries, sleeper),
    wallMs: () => clock.wallMs(),
  };
}
