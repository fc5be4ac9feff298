/**
 * Request bodies for AWS Private CA. Each has an idempotency token, so that a retry is not billed again.
 *
 * Source: AWS Private CA's API reference, and Consul's provider_aws.go for the tags.
 */
import { partitionOf } from "../../../aws/partitions.ts";
import type { KeyKind } from "../../../wire/x509/keys.ts";
import { caCommonName } from "../names.ts";
import type { ProviderConfig } from "../provider.ts";

/** The shortest validity that AWS issues, and its unit. */
export const dayMs = 86_400_000;

export interface CertificateOrder {
  /** PEM. */
  readonly csr: string;
  readonly template: "RootCACertificate" | "SubordinateCACertificate_PathLen0" | "EndEntityCertificate";
  /** Rounded down to whole days. */
  readonly ttlMs: number;
}

/** Builds the body of CreateCertificateAuthority. */
export function createRequest(
  { clusterId, datacenter, isPrimary }: ProviderConfig,
  key: KeyKind,
  uuid: string,
): object {
  return {
    CertificateAuthorityType: isPrimary ? "ROOT" : "SUBORDINATE",
    CertificateAuthorityConfiguration: {
      KeyAlgorithm: key.type === "ec" ? "EC_prime256v1" : `RSA_${key.bits}`,
      SigningAlgorithm: signingAlgorithm(key),
      Subject: { CommonName: caCommonName({ provider: "aws", uniqueId: uuid, clusterId, isPrimary }) },
    },
    RevocationConfiguration: { CrlConfiguration: { Enabled: false } },
    IdempotencyToken: uuid,
    Tags: [
      { Key: "consul_cluster_id", Value: clusterId },
      { Key: "consul_datacenter", Value: datacenter },
    ],
  };
}

/** Builds the body of IssueCertificate, without the CA's ARN. `key` is the CA's. */
export function issueRequest(
  { csr, template, ttlMs }: CertificateOrder,
  { key, region }: { readonly key: KeyKind; readonly region: string },
  uuid: string,
): object {
  return {
    Csr: btoa(csr),
    SigningAlgorithm: signingAlgorithm(key),
    TemplateArn: `arn:${partitionOf(region).id}:acm-pca:::template/${template}/V1`,
    Validity: { Type: "DAYS", Value: Math.max(1, Math.floor(ttlMs / dayMs)) },
    IdempotencyToken: uuid,
  };
}

function signingAlgorithm({ type }: KeyKind): string {
  return type === "ec" ? "SHA256WITHECDSA" : "SHA256WITHRSA";
}
