{{/* An agent's configuration as JSON. Takes (list $ "server" | "client"). */}}
{{- define "proconsul.config" -}}
{{- $own := include "proconsul.chartConfig" . | fromYaml -}}
{{- mergeOverwrite $own (get (first .).Values (last .)).config | toPrettyJson -}}
{{- end }}

{{- define "proconsul.chartConfig" -}}
{{- $ := first . -}}
{{- $isServer := eq (last .) "server" -}}
{{- $name := include "proconsul.name" $ -}}
datacenter: {{ quote $.Values.datacenter }}
domain: {{ quote $.Values.domain }}
client_addr: 0.0.0.0
# Picks up renewed certificates.
auto_reload_config: true
retry_interval: 2s
retry_join:
  {{- range until (int $.Values.server.replicas) }}
  - {{ $name }}-server-{{ . }}.{{ $name }}-server.{{ include "proconsul.zone" $ }}
  {{- end }}
http_config: { reject_kv_path_traversal: true }
{{- if $.Values.dns.useCache }}
dns_config: { use_cache: true }
{{- end }}
{{- if $isServer }}
server: true
bootstrap_expect: {{ int $.Values.server.replicas }}
quorum_wait_time: 1m
ui_config: { enabled: {{ $.Values.server.ui }} }
{{- end }}
{{- if $.Values.metrics.enabled }}
telemetry: { prometheus_retention_time: 5m, disable_hostname: true, enable_host_metrics: true }
{{- end }}
{{- if $.Values.acl.enabled }}
acl: { enabled: true, default_policy: deny, down_policy: extend-cache }
{{- end }}
{{- if $.Values.tls.enabled }}
# Plaintext HTTP serves only probes, `kubectl exec` and `kubectl port-forward`.
addresses: { http: 127.0.0.1 }
ports: { https: 8501, grpc_tls: 8503 }
tls:
  defaults:
    ca_file: /consul/secrets/ca.crt
    {{- if $isServer }}
    cert_file: /consul/secrets/tls.crt
    key_file: /consul/secrets/tls.key
    {{- end }}
  internal_rpc: { verify_incoming: {{ $isServer }}, verify_outgoing: true, verify_server_hostname: true }
  {{- if not $isServer }}
  grpc: { use_auto_cert: true }
  {{- end }}
auto_encrypt:
  {{- if $isServer }}
  allow_tls: true
  {{- else }}
  tls: true
  dns_san:
    - {{ $name }}-client.{{ $.Release.Namespace }}.svc
    - {{ $name }}-client.{{ include "proconsul.zone" $ }}
  {{- end }}
{{- else }}
ports: { grpc: 8502, grpc_tls: -1 }
{{- end }}
{{- end }}

{{/* Takes (list $ "server" | "client"). */}}
{{- define "proconsul.configMap" -}}
apiVersion: v1
kind: ConfigMap
metadata: {{- include "proconsul.metadata" . | nindent 2 }}
data:
  agent.json: | {{- include "proconsul.config" . | nindent 4 }}
{{- end }}

{{/* The Service ports of the HTTP and gRPC APIs. */}}
{{- define "proconsul.apiPorts" -}}
- { name: {{ include "proconsul.scheme" . }}, port: {{ include "proconsul.apiPort" . }}, targetPort: api }
- { name: grpc, port: {{ include "proconsul.grpcPort" . }}, targetPort: grpc }
{{- end }}

{{/* An agent's pod template. Takes (list $ "server" | "client"). */}}
{{- define "proconsul.agentPod" -}}
{{- $ := first . -}}
{{- $role := last . -}}
{{- $isServer := eq $role "server" -}}
{{- $values := get $.Values $role -}}
metadata:
  labels: {{- include "proconsul.podLabels" (append . $values) | nindent 4 }}
  annotations: {{- merge (dict "checksum/config" (include "proconsul.config" . | sha256sum)) $values.podAnnotations | toYaml | nindent 4 }}
spec:
  {{- include "proconsul.pod" (list $ $values) | nindent 2 }}
  automountServiceAccountToken: false
  {{- if $isServer }}
  # On SIGTERM a server waits while its stop would cost the quorum: at most twice quorum_wait_time.
  {{- $wait := (include "proconsul.config" . | fromJson).quorum_wait_time | default "0s" | toString }}
  {{- $epoch := toDate "2006-01-02 MST" "1970-01-01 UTC" }}
  terminationGracePeriodSeconds: {{ mustDateModify $wait $epoch | unixEpoch | mul 2 | add 15 }}
  affinity:
    podAntiAffinity:
      {{- $term := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" (dict "matchLabels" (include "proconsul.selector" . | fromYaml)) }}
      {{- $preferred := list (dict "weight" 50 "podAffinityTerm" (merge (dict "topologyKey" "topology.kubernetes.io/zone") $term)) }}
      {{- if eq $values.antiAffinity "required" }}
      requiredDuringSchedulingIgnoredDuringExecution: {{- list $term | toYaml | nindent 8 }}
      {{- else }}
      {{- $preferred = prepend $preferred (dict "weight" 100 "podAffinityTerm" $term) }}
      {{- end }}
      preferredDuringSchedulingIgnoredDuringExecution: {{- toYaml $preferred | nindent 8 }}
  {{- end }}
  containers:
    - {{ include "proconsul.container" (list $ "agent" $values) | indent 6 | trim }}
      {{- with $values.configSecrets }}
      args:
        {{- range $index, $_ := . }}
        - -config-dir=/consul/extra/{{ $index }}
        {{- end }}
      {{- end }}
      env:
        # Below the volume's root, so that the agent owns it and can make it private.
        - { name: CONSUL_DATA_DIR, value: /consul/data/agent }
        - { name: POD_IP, valueFrom: { fieldRef: { fieldPath: status.podIP } } }
        {{- if not $isServer }}
        - { name: NODE_NAME, valueFrom: { fieldRef: { fieldPath: spec.nodeName } } }
        {{- end }}
      ports:
        - { name: api, containerPort: {{ include "proconsul.apiPort" $ }} }
        - { name: grpc, containerPort: {{ include "proconsul.grpcPort" $ }} }
        {{- if $isServer }}
        - { name: rpc, containerPort: 8300 }
        {{- end }}
        - { name: gossip-tcp, containerPort: 8301 }
        - { name: gossip-udp, containerPort: 8301, protocol: UDP }
        - { name: dns-tcp, containerPort: 8600 }
        - { name: dns-udp, containerPort: 8600, protocol: UDP }
      # A server is ready once it votes and has caught up, and stays so without a leader, for DNS and stale reads.
      # There is no liveness probe: a restart does not bring back a quorum.
      readinessProbe:
      {{- if and $.Values.dns.useCache (not $isServer) }}
        # A client that serves DNS needs a leader only at its start.
        exec:
          command: [curl, -sS, --max-time, "4", "http://127.0.0.1:8500/"]
        periodSeconds: 5
        timeoutSeconds: 5
      startupProbe:
        failureThreshold: 100000
      {{- end }}
        exec:
          command: [curl, -sS, --fail-with-body, --max-time, "4", "http://127.0.0.1:8500/v1/agent/ready"]
        periodSeconds: 5
        {{- if $isServer }}
        # Spaces out a rolling update. Before Kubernetes 1.34, parallel StatefulSets ignore minReadySeconds.
        successThreshold: 4
        {{- end }}
        timeoutSeconds: 5
      volumeMounts:
        {{- include "proconsul.mounts" $ | nindent 8 }}
        - { name: data, mountPath: /consul/data }
        - { name: config, mountPath: /consul/config, readOnly: true }
        {{- range $index, $_ := $values.configSecrets }}
        - { name: extra-{{ $index }}, mountPath: /consul/extra/{{ $index }}, readOnly: true }
        {{- end }}
  volumes:
    {{- $keys := dict "gossip" (list "key") "acl" (list "agent" "dns") "tls" (list "ca.crt") }}
    {{- if $isServer }}
    {{- $keys = merge (dict "acl" (list "management" "agent" "dns") "tls" (list "ca.crt" "tls.crt" "tls.key")) $keys }}
    {{- end }}
    {{- include "proconsul.volumes" (list $ $keys) | nindent 4 }}
    - { name: config, configMap: { name: {{ include "proconsul.name" $ }}-{{ $role }}, defaultMode: 288 } }
    {{- if not $isServer }}
    - { name: data, emptyDir: {} }
    {{- end }}
    {{- range $index, $secret := $values.configSecrets }}
    - { name: extra-{{ $index }}, secret: { secretName: {{ quote $secret }}, defaultMode: 288 } }
    {{- end }}
{{- end }}
