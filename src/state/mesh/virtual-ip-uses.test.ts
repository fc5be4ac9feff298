/** The indexes of virtual IPs against scans of their table, on random histories. */
import { expect, test } from "bun:test";
import { joinName, localName, namespacePart, qualify, splitQualified } from "../../domain/qualified-name.ts";
import { seededRng, type Rng } from "../../lib/rng.ts";
import { NodeService } from "../../wire/definitions/service.ts";
import { ServiceVirtualIp } from "../../wire/structs/virtual-ip.ts";
import { hasInstances, isInMesh, rowKey, services } from "../catalog/tables.ts";
import { setSystemMetadata } from "../cluster/system-metadata.ts";
import { foldName } from "../store/fold-name.ts";
import { StateStore } from "../store/store.ts";
import {
  assignVirtualIp,
  configLinks,
  gatewayKind,
  gatewayVirtualIpsKey,
  isVirtualIpEnabled,
  linkKey,
  namingKinds,
  setManualIps,
  storeConfigLink,
  unusedVirtualIps,
  virtualIps,
  virtualIpsKey,
} from "./virtual-ips.ts";

const pickWith =
  (rng: Rng) =>
  <T>(...items: readonly T[]): T =>
    items[rng.below(items.length)] as T;

function scanUnused(store: StateStore): readonly string[] {
  const isHolder = (name: string): boolean =>
    configLinks.all(store).some((link) => {
      if (link.kind !== gatewayKind) return foldName(link.name) === foldName(name);
      const isLinked = link.services.map(foldName).includes(foldName(name));
      return isLinked && isVirtualIpEnabled(store, gatewayVirtualIpsKey);
    });
  return virtualIps
    .ownedBy(store, "")
    .map(({ Service }) => joinName(Service.ServiceName))
    .filter((name) => namespacePart(name) === "" && !isHolder(name))
    .filter((name) => !hasInstances(store, localName(name)) && !isInMesh(store, localName(name)));
}

/** Writes the tables directly, so that rows arrive in any order, as they may in a restore. */
function writeAtRandom(store: StateStore, rng: Rng, index: number): void {
  const pick = pickWith(rng);
  const local = (): string => pick("a", "A", "b", "c", "d/e", "f", "*");
  const name = (): string => qualify(pick("", "", "", "team"), local());
  const scope = pick(store, store, store, store.in("team"), store.peer("east"));
  const [ID, kind] = [pick("1", "2", "3"), pick(gatewayKind, gatewayKind, ...namingKinds.slice(0, 2))];
  const Proxy = { ...NodeService.zero.Proxy, DestinationServiceName: local() };
  const row = NodeService.make({ ID, Service: local(), Kind: pick("", "connect-proxy"), Proxy });
  const anyOf = <Row>(rows: readonly Row[], key: (one: Row) => string): string => pick("", ...rows.map(key));
  pick<() => unknown>(
    () => services.put(scope, index, { node: "n", row }),
    () => services.delete(scope, index, rowKey("n", ID)),
    () => assignVirtualIp(store, index, { name: name(), peer: pick("", "", "east") }),
    () => virtualIps.delete(store, index, anyOf(virtualIps.all(store), virtualIps.spec.key)),
    () =>
      storeConfigLink(store, index, {
        kind,
        name: name(),
        services: kind === gatewayKind ? [name(), name()] : [],
      }),
    () => configLinks.delete(store, index, anyOf(configLinks.all(store), configLinks.spec.key)),
    () => configLinks.delete(store, index, linkKey(kind, name())),
    () => setSystemMetadata(store, index, { Key: gatewayVirtualIpsKey, Value: pick("", "true") }),
  )();
}

test.each([1, 2, 3])("the unused addresses are those that a scan finds, with seed %d", (seed) => {
  const [store, rng] = [new StateStore(), seededRng(seed)];
  setSystemMetadata(store, 1, { Key: virtualIpsKey, Value: "true" });
  const sizes = new Set<number>();
  for (let index = 2; index < 2000; index += 1) {
    writeAtRandom(store, rng, index);
    store.commit();
    const expected = scanUnused(store);
    expect(unusedVirtualIps(store)).toEqual(expected);
    sizes.add(expected.length);
  }
  expect(sizes.size).toBeGreaterThan(3);
});

test("manual addresses are taken from the services that a scan finds, in its order", () => {
  const [store, pick] = [new StateStore(), pickWith(seededRng(1))];
  const names = ["a", "b", "c", "team/a", "d"];
  for (const name of names) assignVirtualIp(store, 1, { name, peer: "" });
  const ip = (): string => pick("192.0.2.1", "192.0.2.2", "192.0.2.3", "192.0.2.4", "fe80::a", "FE80::A");
  for (let index = 2; index < 500; index += 1) {
    const [name, ManualIPs] = [pick(...names), [ip(), ip(), ip()].slice(pick(0, 1, 2, 3))];
    const losing = virtualIps
      .all(store)
      .filter((row) => row.ManualIPs?.some((one) => ManualIPs.includes(one)))
      .flatMap(({ Service }) => (joinName(Service.ServiceName) === name ? [] : [Service]));
    const Service = { Peer: "", ServiceName: splitQualified(name), Name: "" };
    const { UnassignedFrom } = setManualIps(store, index, ServiceVirtualIp.make({ Service, ManualIPs }));
    expect(UnassignedFrom ?? []).toEqual(losing);
  }
});
