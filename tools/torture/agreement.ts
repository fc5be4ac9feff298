import { until } from "../../src/runtime/testing/until.ts";
import type { Verification } from "../../src/wire/checksums/structs.ts";
import { exchange, httpPort } from "./http.ts";
import type { Servers } from "./servers.ts";

const timeoutMs = 60_000;

/** Runs `operator verify` until it has compared all servers. Describes a difference, or why it could not compare. */
export function findDisagreement(servers: Servers): Promise<string | undefined> {
  const verify = async (): Promise<Verification> => {
    const reply = await exchange(
      { address: servers.network.address(1), port: httpPort },
      { method: "PUT", path: "/v1/operator/verify" },
      timeoutMs,
    );
    if (reply.kind !== "answer") throw new Error(reply.why);
    const result = reply.status === 200 ? (JSON.parse(reply.body) as Verification) : undefined;
    if (result === undefined || result.Status === "warning") throw new Error(reply.body);
    return result;
  };
  return until("operator verify to compare all servers", verify).then(({ Servers: compared }) => {
    const different = (compared ?? []).filter(
      (one) => one.LogDiffersFrom > 0 || (one.StateDifferences ?? []).length > 0,
    );
    return different.length === 0
      ? undefined
      : `the servers hold different data: ${JSON.stringify(different)}`;
  }, String);
}
