import { expect, test } from "bun:test";
import * as codes from "../domain/errors/codes.ts";
import { silentLog, type Log } from "../lib/log.ts";
import { RpcError, type RpcMethod } from "../wire/rpc/method.ts";
import type { RegisterRequest } from "../wire/structs/catalog.ts";
import { addService, FakeCatalog, testAgent } from "./testing/kit.ts";

/** A catalog whose leader keeps, refuses or drops `Ports`. */
class MixedCatalog extends FakeCatalog {
  treatment = "keeps";

  override call<Q, R>(method: RpcMethod<Q, R>, request: Q): Promise<R> {
    const { Service } = request as Partial<RegisterRequest>;
    if (!Service?.Ports || this.treatment === "keeps") return super.call(method, request);
    if (this.treatment === "refuses") {
      return Promise.reject(new RpcError(`The field Ports ${codes.olderServer.text}`));
    }
    return super.call(method, { ...request, Service: { ...Service, Ports: null } });
  }
}

test.each(["refuses", "drops"])(
  "a service is found at its default port while the leader %s Ports",
  async (treatment) => {
    const warnings: unknown[] = [];
    const log: Log = { ...silentLog, warn: (_, fields) => void warnings.push(fields?.["service"]) };
    const catalog = new MixedCatalog();
    catalog.treatment = treatment;
    const { agent, clock } = testAgent({ catalog, log });
    const fullSync = async (): Promise<void> => {
      clock.advance(120_000);
      await agent.synced();
    };
    await agent.start();
    const Ports = [{ Name: "http", Port: 8080, Default: true }];
    await addService({ agent }, { Name: "orders", Ports }, [{ CheckID: "c", TTL: 3_600e9 }]);
    await agent.registrar.reportTtl("c", { status: "passing", output: "", token: "" });
    await fullSync();
    await fullSync();
    expect(catalog.services.get("orders")).toMatchObject({ Port: 8080, Ports: null });
    expect(catalog.checks.get("c")?.Status).toBe("passing");
    expect(warnings).toEqual(["orders"]);

    catalog.treatment = "keeps";
    await fullSync();
    expect(catalog.services.get("orders")?.Ports).toEqual(Ports);
    const writes = catalog.countOf("Catalog.Register");
    await fullSync();
    expect(catalog.countOf("Catalog.Register")).toBe(writes);
    await agent.stop();
  },
);
