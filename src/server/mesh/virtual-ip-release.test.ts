import { expect, spyOn, test } from "bun:test";
import { deregisterCommand, registerCommand } from "../../fsm/catalog/catalog-commands.ts";
import { propose } from "../../fsm/propose.ts";
import { silentLog } from "../../lib/log.ts";
import { StateStore } from "../../state/store/store.ts";
import { virtualIpOf, virtualIpsKey } from "../../state/mesh/virtual-ips.ts";
import { DeregisterRequest, RegisterRequest } from "../../wire/structs/catalog.ts";
import { InstantConsensus, stoppedClock } from "../testing/kit.ts";
import { virtualIpRelease } from "./virtual-ip-release.ts";
import { getService, services } from "../../state/catalog/tables.ts";
import { stateMachine } from "../../fsm/state-machine.ts";
import { setSystemMetadata } from "../../state/cluster/system-metadata.ts";
import { overrideCommand } from "../../fsm/overrides/command.ts";
import { nodeTarget } from "../../state/overrides/table.ts";
import { OverrideCommand, type OverrideOp } from "../../wire/overrides/structs.ts";

function open() {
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
  return { store, consensus, add, remove, release };
}

test("an address is released with its last proxy, and given out again", async () => {
  const { store, add, remove, release } = open();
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

test("a proxy that registers during the release gets an address, and keeps its owner's weights", async () => {
  const { store, consensus, add, remove, release } = open();
  const override = (Op: OverrideOp): Promise<unknown> =>
    propose(consensus, overrideCommand, OverrideCommand.make({ Op, Weight: 9, Targets: [nodeTarget("n")] }));
  await add("p1", "shop");
  await remove("p1");
  await override("weight");
  spyOn(consensus, "propose").mockImplementationOnce(async (...args) => {
    await add("p2", "shop");
    return consensus.propose(...args);
  });
  release.start();
  await Bun.sleep(0);
  release.stop();
  expect(virtualIpOf(store, "shop")).toBe("240.0.0.1");
  expect(getService(store, "n", "p2")?.Weights?.Passing).toBe(9);
  await override("unweight");
  expect(getService(store, "n", "p2")?.Weights?.Passing).toBe(1);
});
