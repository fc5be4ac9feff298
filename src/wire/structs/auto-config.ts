/**
 * Auto-config request and response; the response is also the content of `auto-config.json`. Sources: Consul's
 * pbautoconf, pbconfig and pbconnect.
 */
import { protoBool, protoInt32, protoString, protoTime, protoUint64 } from "../protobuf/fields.ts";
import { protoList, protoMessage, type ProtoValue } from "../protobuf/message.ts";
import type { IndexedCaRoots, IssuedCert } from "./connect-ca.ts";

export const AutoConfigRequest = protoMessage({
  Datacenter: [1, protoString],
  Node: [2, protoString],
  Segment: [4, protoString],
  Partition: [8, protoString],
  JWT: [5, protoString],
  ConsulToken: [6, protoString],
  CSR: [7, protoString],
});
export type AutoConfigRequest = ProtoValue<typeof AutoConfigRequest>;

const AclTokens = protoMessage({
  InitialManagement: [1, protoString],
  Replication: [2, protoString],
  AgentRecovery: [3, protoString],
  Default: [4, protoString],
  Agent: [5, protoString],
});

const Acl = protoMessage({
  Enabled: [1, protoBool],
  PolicyTTL: [2, protoString],
  RoleTTL: [3, protoString],
  TokenTTL: [4, protoString],
  DownPolicy: [5, protoString],
  DefaultPolicy: [6, protoString],
  EnableKeyListPolicy: [7, protoBool],
  Tokens: [8, AclTokens],
  EnableTokenPersistence: [10, protoBool],
});

const GossipEncryption = protoMessage({
  Key: [1, protoString],
  VerifyIncoming: [2, protoBool],
  VerifyOutgoing: [3, protoBool],
});

const Gossip = protoMessage({ Encryption: [1, GossipEncryption], RetryJoinLAN: [2, protoList(protoString)] });

const Tls = protoMessage({
  VerifyOutgoing: [1, protoBool],
  VerifyServerHostname: [2, protoBool],
  CipherSuites: [3, protoString],
  MinVersion: [4, protoString],
});

/** Agent settings provided by the servers. */
export const PushedConfig = protoMessage({
  Datacenter: [1, protoString],
  PrimaryDatacenter: [2, protoString],
  NodeName: [3, protoString],
  SegmentName: [4, protoString],
  Partition: [9, protoString],
  ACL: [5, Acl],
  Gossip: [7, Gossip],
  TLS: [8, Tls],
});
export type PushedConfig = ProtoValue<typeof PushedConfig>;

const RaftIndex = protoMessage({ CreateIndex: [1, protoUint64], ModifyIndex: [2, protoUint64] });
const QueryMeta = protoMessage({ Index: [1, protoUint64], KnownLeader: [3, protoBool] });

const Root = protoMessage({
  ID: [1, protoString],
  Name: [2, protoString],
  SerialNumber: [3, protoUint64],
  SigningKeyID: [4, protoString],
  ExternalTrustDomain: [5, protoString],
  NotBefore: [6, protoTime],
  NotAfter: [7, protoTime],
  RootCert: [8, protoString],
  IntermediateCerts: [9, protoList(protoString)],
  Active: [12, protoBool],
  RotatedOutAt: [13, protoTime],
  PrivateKeyType: [14, protoString],
  PrivateKeyBits: [15, protoInt32],
  RaftIndex: [16, RaftIndex],
});

const Roots = protoMessage({
  ActiveRootID: [1, protoString],
  TrustDomain: [2, protoString],
  Roots: [3, protoList(Root)],
  QueryMeta: [4, QueryMeta],
});

const Certificate = protoMessage({
  SerialNumber: [1, protoString],
  CertPEM: [2, protoString],
  PrivateKeyPEM: [3, protoString],
  Agent: [6, protoString],
  AgentURI: [7, protoString],
  ValidAfter: [8, protoTime],
  ValidBefore: [9, protoTime],
  RaftIndex: [11, RaftIndex],
});

export const AutoConfigResponse = protoMessage({
  Config: [1, PushedConfig],
  CARoots: [2, Roots],
  Certificate: [3, Certificate],
  /** CA certificates (PEM) of the servers' own certificates. */
  ExtraCACertificates: [4, protoList(protoString)],
});
export type AutoConfigResponse = ProtoValue<typeof AutoConfigResponse>;

/** Converts CA roots to their protobuf form. */
export function pushedRoots(roots: IndexedCaRoots): ProtoValue<typeof Roots> {
  return Roots.make({
    ActiveRootID: roots.ActiveRootID,
    TrustDomain: roots.TrustDomain,
    Roots: (roots.Roots ?? []).map((root) =>
      Root.make({ ...root, IntermediateCerts: root.IntermediateCerts ?? [], RaftIndex: indexOf(root) }),
    ),
    QueryMeta: { Index: BigInt(roots.Index), KnownLeader: roots.KnownLeader },
  });
}

/** Converts a certificate to its protobuf form. */
export function pushedCertificate(issued: IssuedCert): ProtoValue<typeof Certificate> {
  return Certificate.make({ ...issued, RaftIndex: indexOf(issued) });
}

function indexOf({
  CreateIndex,
  ModifyIndex,
}: Pick<IssuedCert, "CreateIndex" | "ModifyIndex">): ProtoValue<typeof RaftIndex> {
  return { CreateIndex: BigInt(CreateIndex), ModifyIndex: BigInt(ModifyIndex) };
}
