/**
 * Converts the configuration that servers pushed through auto-config to settings. The agent's own files take
 * precedence. Source: Consul's agent/auto-config/config_translate.go.
 */
import type { PushedConfig } from "../wire/structs/auto-config.ts";
import { oldTlsVersions } from "./keys/deprecated.ts";
import type { SettingTree } from "./settings.ts";

export function autoConfigSettings(config: PushedConfig | null): SettingTree {
  if (config === null) return {};
  return {
    ...given({
      datacenter: config.Datacenter,
      primary_datacenter: config.PrimaryDatacenter,
      node_name: config.NodeName,
    }),
    ...gossipSettings(config),
    ...aclSettings(config),
    ...tlsSettings(config),
  };
}

function gossipSettings({ Gossip }: PushedConfig): SettingTree {
  if (Gossip === null) return {};
  const { Encryption, RetryJoinLAN } = Gossip;
  const encryption =
    Encryption === null
      ? {}
      : {
          ...given({ encrypt: Encryption.Key }),
          encrypt_verify_incoming: Encryption.VerifyIncoming,
          encrypt_verify_outgoing: Encryption.VerifyOutgoing,
        };
  return { retry_join: RetryJoinLAN, ...encryption };
}

function aclSettings({ ACL }: PushedConfig): SettingTree {
  if (ACL === null) return {};

  const { Tokens: tokens } = ACL;
  return {
    acl: {
      enabled: ACL.Enabled,
      enable_key_list_policy: ACL.EnableKeyListPolicy,
      enable_token_persistence: ACL.EnableTokenPersistence,
      ...given({
        policy_ttl: ACL.PolicyTTL,
        role_ttl: ACL.RoleTTL,
        token_ttl: ACL.TokenTTL,
        down_policy: ACL.DownPolicy,
        default_policy: ACL.DefaultPolicy,
      }),
      tokens:
        tokens === null
          ? {}
          : given({
              agent: tokens.Agent,
              agent_recovery: tokens.AgentRecovery,
              default: tokens.Default,
              initial_management: tokens.InitialManagement,
              replication: tokens.Replication,
            }),
    },
  };
}

function tlsSettings({ TLS }: PushedConfig): SettingTree {
  if (TLS === null) return {};
  return {
    tls: {
      defaults: {
        verify_outgoing: TLS.VerifyOutgoing,
        ...given({
          tls_cipher_suites: TLS.CipherSuites,
          tls_min_version: oldTlsVersions.get(TLS.MinVersion) ?? TLS.MinVersion,
        }),
      },
      internal_rpc: { verify_server_hostname: TLS.VerifyServerHostname },
    },
  };
}

/** Drops empty strings. */
function given(texts: Readonly<Record<string, string>>): SettingTree {
  return Object.fromEntries(Object.entries(texts).filter(([, text]) => text !== ""));
}
