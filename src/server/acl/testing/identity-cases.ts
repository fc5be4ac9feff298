/** Seeded identities of tokens and roles, and the forms in which they are stored. */
import { checkGrantsFit } from "../../../acl/rules-limit.ts";
import type { Draw, Recorder } from "../../../lib/testing/recorded.ts";
import { sortedFields } from "../../../lib/testing/sorted-fields.ts";
import { StateStore } from "../../../state/store/store.ts";
import { RpcError } from "../../../wire/rpc/method.ts";
import { AclRole, type AclNodeIdentity, type AclServiceIdentity } from "../../../wire/structs/acl.ts";
import { storedNodeIdentities, storedServiceIdentities } from "../identities.ts";
import { linkedRows } from "../links/links.ts";

function randomList<T>(draw: Draw, make: () => T): readonly (T | null)[] | null {
  if (draw.chance(1, 8)) return null;
  return Array.from({ length: draw.below(5) }, () => (draw.chance(1, 30) ? null : make()));
}

function randomName({ oneOf, mostly }: Draw): string {
  return mostly(oneOf(["web", "db", "1"]), [
    "",
    "Web",
    "-a",
    'a"\n',
    "a/b",
    "a".repeat(256),
    "a".repeat(257),
  ]);
}

function randomService(draw: Draw): AclServiceIdentity {
  const Datacenters = draw.oneOf([null, null, [], ["dc2", "dc1"], ["dc10", "DC3", "dc10"], [""]]);
  return { ServiceName: randomName(draw), Datacenters };
}

function randomNode(draw: Draw): AclNodeIdentity {
  return {
    NodeName: randomName(draw),
    Datacenter: draw.mostly(draw.oneOf(["dc2", "dc1"]), ["", "DC1", "dc1/a"]),
  };
}

function recordOutcome(record: Recorder, kind: string, run: () => unknown): void {
  try {
    record(kind, sortedFields(run()));
  } catch (error) {
    if (!(error instanceof RpcError)) throw error;
    record(error.message.replace(/".*"/su, "_"), error.message);
  }
}

export function runIdentityCase(draw: Draw, record: Recorder): void {
  const holder = draw.oneOf([
    { what: "role" },
    { what: "token", isLocal: false },
    { what: "token", isLocal: true },
  ] as const);
  const services = randomList(draw, () => randomService(draw));
  const nodes = randomList(draw, () => randomNode(draw));
  record("identities", holder, services, nodes);
  recordOutcome(record, "services accepted", () => storedServiceIdentities(services, holder));
  recordOutcome(record, "nodes accepted", () => storedNodeIdentities(nodes, holder));

  const namespace = draw.mostly("team", [""]);
  const serviceCount = draw.mostly(1, [0, 509, 513]);
  const templates = randomList(draw, () => ({
    TemplateID: "",
    TemplateName: `builtin/${draw.oneOf(["service", "service", "dns", "node", "nomad-server", "none"])}`,
    TemplateVariables: { Name: "web" },
    Datacenters: null,
  }));
  const grants = {
    NodeIdentities: draw.oneOf([null, null, [], [{ NodeName: "n1", Datacenter: "dc1" }]]),
    TemplatedPolicies: templates,
  };
  const ServiceIdentities = Array.from({ length: serviceCount }, () => ({
    ServiceName: "web",
    Datacenters: null,
  }));
  record("grants", namespace, serviceCount, grants);
  const role = AclRole.make({ ...grants, ServiceIdentities });
  recordOutcome(record, "grants fit", () =>
    checkGrantsFit(namespace, role, linkedRows(new StateStore().in(namespace))),
  );
}
