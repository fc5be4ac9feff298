import { expect, test } from "bun:test";
import { deregisterCommand, registerCommand } from "../../fsm/catalog/catalog-commands.ts";
import { propose } from "../../fsm/propose.ts";
import { silentLog } from "../../lib/log.ts";
import { StateStore } from "../../state/store/store.ts";
import { virtualIpOf, virtualIpsKey } from "../../state/mesh/virtual-ips.ts";
import { DeregisterRequest, RegisterRequest } from "../../wire/structs/catalog.ts";
import { InstantConsensus, stoppedClock } from "../testing/kit.ts";
import { virtualIpRelease } from "./virtual-ip-release.ts";
import { services } from "../../state/catalog/tables.ts";
import { stateMachine } from "../../fsm/state-machine.ts";
import { setSystemMetadata } from "../../state/cluster/system-metadata.ts";

test("an address is released with its last proxy, and given out again", async () => {
  const store = new StateStore();
  setSystemMetadata(store, 0, { Key: virtualIpsKey, Value: "true" });
  const consensus = new InstantConsensus(stateMachine(store));
  const add = (ID: string, DestinationServiceName: string): Promise<unknown> => {
    const Service = { ID, Service: "proxy", Kind: "connect-proxy", Proxy: { DestinationServiceName } };
    return propose(consensus, registerCommand, RegisterRequest.fromJson({ Node: "n", Service }, "", "input"));
  };
  const remove = async (ServiceID: string): Promise<void> => {
    await propose(consensus, deregisterCommand, DeregisterRequest.make({ Node: "n", ServiceID }));
    await Bun.sleep(0);
  };
  const release = virtualIpRelease({ store, consensus, clock: stoppedClock }, silentLog);
  release.start();
  await Promise.all([add("p1", "shop"), add("p2", "shop"), add("p3", "db")]);
  await remove("p1");
  expect(virtualIpOf(store, "shop")).toBe("240.0.0.1");
  await remove("p2");
  expect([virtualIpOf(store, "shop"), virtualIpOf(store, "db")]).toEqual([undefined, "240.0.0.2"]);
  expect(
    services
      .all(store)
      .map(({ row }) => row)
      .map(({ ID }) => ID),
  ).toEqual(["p3"]);
  await add("p4", "new");
  expect(virtualIpOf(store, "new")).toBe("240.0.0.1");
  release.stop();
});
