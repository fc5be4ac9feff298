{{- if .Values.dns.enabled }}
{{- $wanted := .Values.dns.clusterIP }}
{{- $live := lookup "v1" "Service" .Release.Namespace (printf "%s-dns" (include "proconsul.name" .)) | dig "spec" "clusterIP" "" }}
{{- $services := dict "dns" $wanted }}
{{- /* The address of a Service is immutable, so another one gets a second Service. The first keeps serving. */}}
{{- if and $wanted $live (ne $wanted $live) }}
{{- $services = dict "dns" $live (printf "dns-%s" (sha256sum $wanted | trunc 8)) $wanted }}
{{- end }}
{{- range $suffix, $address := $services }}
---
apiVersion: v1
kind: Service
metadata: {{- include "proconsul.metadata" (list $ $suffix) | nindent 2 }}
spec:
  {{- with $address }}
  clusterIP: {{ quote . }}
  {{- end }}
  {{- if and $.Values.dns.useCache $.Values.client.enabled }}
  # Each agent has its own cache, so a resolver stays with one.
  sessionAffinity: ClientIP
  selector: {{- include "proconsul.selector" (list $ "client") | nindent 4 }}
  {{- else }}
  selector: {{- include "proconsul.selector" (list $ "server") | nindent 4 }}
  {{- end }}
  ports:
    - { name: dns-tcp, port: 53, targetPort: dns-tcp }
    - { name: dns-udp, port: 53, targetPort: dns-udp, protocol: UDP }
{{- end }}
{{- end }}
{{- with .Values.dns.coreDNS }}
{{- if .enabled }}
{{- if not (and $.Values.dns.enabled $.Values.dns.clusterIP) }}
{{- fail "dns.coreDNS needs dns.enabled and dns.clusterIP: CoreDNS forwards only to an address" }}
{{- end }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ quote .configMap }}
  namespace: {{ quote .namespace }}
data:
  {{ $.Values.domain }}.server: | {{- include "proconsul.corefile" (list $ $.Values.dns.clusterIP) | nindent 4 }}
{{- end }}
{{- end }}
