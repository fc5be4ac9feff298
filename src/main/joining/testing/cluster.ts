/** A server's RPC port on loopback, with real TLS and scripted replies, and a machine that it invites. */
import { randomBytes, randomUUID } from "node:crypto";
import type { JoinOptions } from "../../../cli/host.ts";
import {
  renderInvitation,
  type InvitationText,
  type JoinRole,
} from "../../../domain/joining/invitation-text.ts";
import { silentLog as log } from "../../../lib/log.ts";
import { noMetrics as metrics } from "../../../lib/metrics.ts";
import { hostPort } from "../../../lib/net.ts";
import { RpcListener } from "../../../rpc/rpc-server.ts";
import { noSnapshots as snapshots, testMethod, testService } from "../../../rpc/testing/kit.ts";
import { createAuthority, createCertificate } from "../../../runtime/cli/certificates.ts";
import { systemClock as clock } from "../../../runtime/clock.ts";
import { systemNet } from "../../../runtime/net/system-net.ts";
import { AgentTls } from "../../../runtime/tls/agent-tls.ts";
import { tlsConfig } from "../../../runtime/tls/testing/authority.ts";
import { clusterDescribe, clusterJoin, clusterVerify } from "../../../wire/joining/methods.ts";
import { JoinReply, VerifyReply } from "../../../wire/joining/structs.ts";
import { joinCluster } from "../join/join.ts";
import { authoritiesByHash } from "../progress.ts";
import { TestMachine } from "./machine.ts";

const validity = { commonName: "", days: 2, nowMs: Date.now() - 3_600_000 };
const caRequest = { ...validity, permittedDnsNames: [], uris: [] };
const authority = await createAuthority(caRequest);
export const otherAuthority = await createAuthority(caRequest);
const names = { commonName: "server", dnsNames: ["server.dc1.consul"], ipAddresses: [] };
const pair = await createCertificate({ ...validity, ...names, authority, roles: ["server"] });
const [caHash = ""] = authoritiesByHash(authority.cert).keys();
export const clusterId = randomUUID();

/** The server's behaviour, which a test may change at any time. */
interface Script {
  skewMs: number;
  /** Overrides the fields of a healthy member's replies. */
  replies: Partial<VerifyReply & JoinReply>;
  onDescribe?: () => Promise<void>;
  onJoin?: () => Promise<void>;
}

function serviceOf(script: Script) {
  const shared = { CAs: [authority.cert], ClusterID: clusterId, LastIndex: 9, RetryJoin: ["127.0.0.1:1"] };
  const valid = { ...VerifyReply.zero, HasAgentToken: true, HasDNSToken: true, HasGossipKey: true };
  const settings = JoinReply.make({
    GossipKey: randomBytes(32).toString("base64"),
    Datacenter: "dc1",
    PrimaryDatacenter: "dc1",
    Domain: "consul",
    ACLDefaultPolicy: "deny",
    ACLDownPolicy: "deny",
    ConnectEnabled: true,
    AgentToken: randomUUID(),
    DNSToken: randomUUID(),
  });

  return testService([
    testMethod(clusterDescribe, async () => {
      await script.onDescribe?.();
      return {
        ...shared,
        LastIndex: script.replies.LastIndex ?? shared.LastIndex,
        TimeMs: Date.now() + script.skewMs,
      };
    }),
    testMethod(clusterVerify, async () => ({ ...valid, ...shared, ...script.replies })),
    testMethod(clusterJoin, async ({ Role }) => {
      await script.onJoin?.();
      return { ...settings, ...shared, CAKey: Role === "server" ? authority.key : "", ...script.replies };
    }),
  ]);
}

interface Invited extends AsyncDisposable {
  readonly machine: TestMachine;
  readonly script: Script;
  readonly address: string;
  readonly port: number;
  /** Returns the output of `cluster join`, or its error. */
  readonly join: (changes?: Partial<InvitationText & JoinOptions>) => Promise<string>;
}

export async function invited(role: JoinRole = "client"): Promise<Invited> {
  const machine = await TestMachine.create();
  const files = Object.entries({ ca_file: authority.cert, cert_file: pair.cert, key_file: pair.key });
  for (const [name, text] of files) machine.write(name, text);
  const tls = new AgentTls(
    tlsConfig(Object.fromEntries(files.map(([name]) => [name, machine.path(name)]))),
    log,
  );

  const script: Script = { skewMs: 0, replies: {} };
  const service = serviceOf(script);
  const server = new RpcListener({ service, insecureService: service, snapshots, tls, clock, log, metrics });
  const listener = await server.listen(systemNet, { host: "127.0.0.1", port: 0 });
  const address = hostPort(listener.address);

  const terms = {
    role,
    caHash,
    datacenter: "dc1",
    domain: "consul",
    id: "a".repeat(12),
    secret: "b".repeat(64),
  };
  return {
    machine,
    script,
    address,
    port: listener.address.port,
    join: (changes) => {
      const text = { ...terms, ...changes };
      const options = {
        invitation: renderInvitation(text),
        addresses: [address],
        isServer: text.role === "server",
      };
      return machine.outcome(joinCluster(machine.context, { ...options, ...changes }));
    },
    [Symbol.asyncDispose]: async () => {
      await listener.close();
      machine[Symbol.dispose]();
    },
  };
}

export async function joined(role?: JoinRole): Promise<Invited> {
  const world = await invited(role);
  const output = await world.join();
  if (!output.startsWith("Configured")) throw new Error(output);
  return world;
}
