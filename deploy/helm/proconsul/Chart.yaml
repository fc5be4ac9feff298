apiVersion: v2
name: proconsul
description: Service discovery, health checks, a key/value store and locks, compatible with Consul
type: application
version: 1.0.0-rc.6
kubeVersion: ">=1.26.0-0"
keywords: [consul, service-discovery, dns, key-value]
annotations:
  licenses: Apache-2.0
