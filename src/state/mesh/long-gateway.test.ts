import { expect, test } from "bun:test";
import { encodeMsgpack } from "../../wire/schema/codec.ts";
import { entryFromJson } from "../../wire/structs/config/from-json.ts";
import { ConfigEntryRequest } from "../../wire/structs/config/requests.ts";
import { StoredConfigEntry } from "../../wire/structs/config/stored-entry.ts";
import { setSystemMetadata } from "../cluster/system-metadata.ts";
import { StateStore } from "../store/store.ts";
import { configLinkOf } from "./config-entries.ts";
import { linkConfig } from "./config-links.ts";
import { gatewayKind, gatewayVirtualIpsKey, virtualIpOf, virtualIpsKey } from "./virtual-ips.ts";

const namesOf = (prefix: string): string[] => Array.from({ length: 300 }, (_, at) => `${prefix}${at}`);

test("the links of a gateway take a fixed number of scans of its row", () => {
  const Services = namesOf("s").map((Name) => ({ Name }));
  const Entry = entryFromJson({ Kind: gatewayKind, Name: "out", Namespace: "team", Services });
  const request = { Datacenter: "", Token: "", Op: "upsert", Entry };
  const row = new StoredConfigEntry(encodeMsgpack(ConfigEntryRequest, request));

  let scans = 0;
  const { bytes } = row.fields;
  Object.defineProperty(row.fields, "bytes", {
    get: () => {
      scans += 1;
      return bytes;
    },
  });
  expect(configLinkOf(row).services).toEqual(namesOf("team/s"));
  expect(scans).toBe(2);
});

test("replacing the services of a gateway reads each a few times", () => {
  const store = new StateStore();
  for (const Key of [virtualIpsKey, gatewayVirtualIpsKey]) {
    setSystemMetadata(store, 1, { Key, Value: "true" });
  }
  linkConfig(store, 2, { kind: gatewayKind, name: "out", services: [...namesOf("old"), "kept"] });

  let reads = 0;
  const services = new Proxy([...namesOf("new"), "kept"], {
    get: (list, key): unknown => {
      reads += 1;
      return Reflect.get(list, key);
    },
  });
  linkConfig(store, 3, { kind: gatewayKind, name: "out", services });
  expect(reads).toBeLessThan(20 * 300);
  expect(["old0", "kept", "new0"].map((name) => virtualIpOf(store, name) !== undefined)).toEqual([
    false,
    true,
    true,
  ]);
});
