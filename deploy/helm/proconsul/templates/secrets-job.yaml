{{- define "proconsul.secretsPod" -}}
{{- $ := first . -}}
{{- $name := include "proconsul.name" $ -}}
metadata: {{- include "proconsul.jobPodMetadata" (list $ "secrets") | nindent 2 }}
spec:
  {{- include "proconsul.pod" (list $ $.Values.jobs) | nindent 2 }}
  restartPolicy: OnFailure
  serviceAccountName: {{ $name }}-secrets
  containers:
    - {{ include "proconsul.container" (list $ "create-secrets" $.Values.jobs) | indent 6 | trim }}
      args:
        - -dc={{ $.Values.datacenter }}
        {{- $short := printf "%s.%s" $name $.Release.Namespace }}
        {{- range concat (list $name $short (printf "%s.svc" $short) (printf "%s.%s" $name (include "proconsul.zone" $))) $.Values.tls.dnsNames }}
        - -additional-dnsname={{ . }}
        {{- end }}
      env:
        - { name: DOMAIN, value: {{ quote $.Values.domain }} }
        - { name: DAYS, value: {{ int $.Values.tls.days | quote }} }
        {{- range last . }}
        - { name: {{ upper . }}_SECRET, value: {{ include "proconsul.secretName" (list $ .) }} }
        {{- end }}
      volumeMounts: {{- include "proconsul.mounts" $ | nindent 8 }}
  {{- /* The least sensitive key of each Secret shows that it exists. */}}
  {{- $keys := dict }}
  {{- range last . }}
  {{- $keys = set $keys . (list (get (dict "acl" "metrics" "gossip" "key" "tls" "ca.crt") .)) }}
  {{- end }}
  volumes: {{- include "proconsul.volumes" (list $ "optional" $keys) | nindent 4 }}
{{- end }}

{{- $generated := list }}
{{- range $kind, $values := pick .Values "acl" "gossip" "tls" }}
{{- if and $values.enabled (not $values.existingSecret) }}
{{- $generated = append $generated $kind }}
{{- end }}
{{- end }}
{{- if $generated }}
{{- $metadata := include "proconsul.metadata" (list . "secrets") }}
apiVersion: v1
kind: ServiceAccount
metadata: {{- $metadata | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {{- $metadata | nindent 2 }}
rules:
  - { apiGroups: [""], resources: [secrets], verbs: [create] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {{- $metadata | nindent 2 }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ include "proconsul.name" . }}-secrets }
subjects:
  - { kind: ServiceAccount, name: {{ include "proconsul.name" . }}-secrets, namespace: {{ quote .Release.Namespace }} }
---
{{ include "proconsul.job" (list . "secrets" (include "proconsul.secretsPod" (list . $generated))) }}
{{- end }}
