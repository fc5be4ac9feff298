{{/* Labels of a pod. Takes (list $ COMPONENT VALUES). */}}
{{- define "proconsul.podLabels" -}}
{{- merge (include "proconsul.selector" (initial .) | fromYaml) (last .).podLabels | toYaml -}}
{{- end }}

{{/* Fields of every pod. Takes (list $ VALUES). */}}
{{- define "proconsul.pod" -}}
{{- $ := first . -}}
enableServiceLinks: false
securityContext: {{- toYaml $.Values.podSecurityContext | nindent 2 }}
{{- with $.Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
{{- range $key, $value := pick (last .) "nodeSelector" "tolerations" "priorityClassName" }}
{{- if $value }}
{{ $key }}: {{ toJson $value }}
{{- end }}
{{- end }}
{{- end }}

{{/* Fields of every container. Takes (list $ SCRIPT VALUES). A changed script replaces the pods that run it. */}}
{{- define "proconsul.container" -}}
{{- $ := first . -}}
{{- $script := index . 1 -}}
name: {{ $script }}
{{- with $.Values.image }}
{{- $tag := .tag | default (include "proconsul.defaultTag" $) }}
image: {{ empty .digest | ternary (printf "%s:%s" .repository $tag) (printf "%s@%s" .repository .digest) | quote }}
imagePullPolicy: {{ .pullPolicy }}
{{- end }}
command:
  - /bin/sh
  - -c
  {{- /* Kubernetes expands $(NAME) in commands, and reduces $$ to $. */}}
  - | {{- $.Files.Get (printf "scripts/%s.sh" $script) | trim | replace "$(" "$$(" | nindent 4 }}
  - {{ $script }}
resources: {{ toJson (last .).resources }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: { drop: [ALL] }
{{- end }}

{{/*
The volumes `tmp` and `secrets`. A pod gets only the keys that it names, as files in /consul/secrets.
Takes (list $ (dict "acl" KEYS "tls" KEYS "gossip" KEYS)). With "optional" in between, the Secrets may be absent.
*/}}
{{- define "proconsul.volumes" -}}
{{- $root := first . -}}
{{- $isOptional := eq (len .) 3 -}}
{{- $sources := list -}}
{{- range $kind, $keys := last . }}
  {{- if (get $root.Values $kind).enabled }}
    {{- $items := list }}
    {{- range $keys }}
      {{- $items = append $items (dict "key" . "path" (eq $kind "gossip" | ternary "gossip" .)) }}
    {{- end }}
    {{- $name := include "proconsul.secretName" (list $root $kind) }}
    {{- $secret := dict "name" $name "items" $items }}
    {{- if $isOptional }}{{ $secret = set $secret "optional" true }}{{ end }}
    {{- $sources = append $sources (dict "secret" $secret) }}
  {{- end }}
{{- end -}}
- name: tmp
  emptyDir: { medium: Memory }
- name: secrets
  {{- if $sources }}
  projected:
    defaultMode: 288 # 0440
    sources: {{- toYaml $sources | nindent 6 }}
  {{- else }}
  emptyDir: {}
  {{- end }}
{{- end }}

{{- define "proconsul.mounts" -}}
- { name: tmp, mountPath: /tmp }
- { name: secrets, mountPath: /consul/secrets, readOnly: true }
{{- end }}

{{/* Environment of a Job that calls the servers. */}}
{{- define "proconsul.apiEnv" -}}
- { name: CONSUL_HTTP_ADDR, value: {{ include "proconsul.url" . | quote }} }
{{- if .Values.tls.enabled }}
- { name: CONSUL_CACERT, value: /consul/secrets/ca.crt }
{{- end }}
{{- end }}

{{/* Metadata of a Job's pod. Takes (list $ COMPONENT). */}}
{{- define "proconsul.jobPodMetadata" -}}
{{- $jobs := (first .).Values.jobs -}}
labels: {{- include "proconsul.podLabels" (append . $jobs) | nindent 2 }}
{{- with $jobs.podAnnotations }}
annotations: {{ toJson . }}
{{- end }}
{{- end }}

{{/*
A Job. Its pod template is immutable, so its name ends in the template's hash. It is not a Helm hook, and therefore
works the same under `helm template`. Takes (list $ SUFFIX POD-TEMPLATE).
*/}}
{{- define "proconsul.job" -}}
apiVersion: batch/v1
kind: Job
metadata: {{- include "proconsul.metadata" (list (first .) (printf "%s-%s" (index . 1) (last . | sha256sum | trunc 8))) | nindent 2 }}
spec:
  backoffLimit: 20
  template: {{- last . | nindent 4 }}
{{- end }}

{{/* A volume claim's spec. Takes the `storage` values. */}}
{{- define "proconsul.claim" -}}
accessModes: [ReadWriteOnce]
resources: { requests: { storage: {{ quote .size }} } }
{{- with .className }}
storageClassName: {{ quote . }}
{{- end }}
{{- end }}
