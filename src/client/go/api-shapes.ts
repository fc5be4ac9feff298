/**
 * Output of watches: the differences of Consul's Go client from our structs. Source: its `api` package, observed.
 * Builds replace this module with its values.
 */
import { ApiHealthCheck } from "../../wire/definitions/agent-check.ts";
import { AgentService } from "../../wire/definitions/agent-service.ts";
import { goStructOf, goList, goPointer, goShapeOf, goStruct, goText } from "./go-shape.ts";
import { DirEntry } from "../../wire/kv/structs.ts";
import { Node } from "../../wire/structs/catalog.ts";
import { UserEvent } from "../../wire/structs/gossip.ts";
import { CaRoot, CaRootList, IssuedCert } from "../../wire/structs/connect-ca.ts";

const indexes = { CreateIndex: true, ModifyIndex: true } as const;

/** A key and its value. */
export const kvPairShape = goStructOf(DirEntry, {
  Key: true,
  ...indexes,
  "...": true,
  Session: true,
  ExpiresAt: false,
  "Namespace?": true,
  "Partition?": goText,
});

/** Unlike ours, it prints empty fields. */
const locality = goPointer(goStruct({ Region: goText, Zone: goText }));

/** A node of the catalog. */
export const nodeShape = goStructOf(Node, {
  "...": true,
  "Partition?": goText,
  "PeerName?": true,
  "Locality?": locality,
});

/** A service of an agent. */
export const agentServiceShape = goShapeOf(AgentService);

/** A check in the catalog. */
export const healthCheckShape = goShapeOf(ApiHealthCheck);

/** An instance of a service with its node and checks. Each member has another type than in the catalog. */
export const serviceEntryShape = goStruct({
  Node: goPointer(nodeShape),
  Service: goPointer(agentServiceShape),
  Checks: goList(healthCheckShape),
});

/** A user event. */
export const userEventShape = goShapeOf(UserEvent);

/** CA roots of the mesh. */
export const caRootsShape = goStructOf(CaRootList, {
  "...": true,
  Roots: goList(goStructOf(CaRoot, { ID: true, Name: true, RootCert: true, Active: true, ...indexes })),
});

/** A service's leaf certificate. */
export const leafCertShape = goStructOf(IssuedCert, {
  SerialNumber: true,
  "CertPEM?": true,
  "PrivateKeyPEM?": true,
  Service: true,
  ServiceURI: true,
  ValidAfter: true,
  ValidBefore: true,
  ...indexes,
});
