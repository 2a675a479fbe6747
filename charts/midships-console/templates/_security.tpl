{{/* Security contexts. Without overrides their text must stay as it is, because pod template digests are computed from it. */}}

{{/* Takes a dict of root, overrides, user, group and optionally hasVolumes and keepsIds. Adds pod, container and secretMode to it. */}}
{{- define "midships-console@0.8.0.resolveSecurity" -}}
{{- $container := dict "allowPrivilegeEscalation" false "readOnlyRootFilesystem" true "capabilities" (dict "drop" (list "ALL")) }}
{{- $pod := dict "runAsNonRoot" true "runAsUser" .user "runAsGroup" .group "seccompProfile" (dict "type" "RuntimeDefault") }}
{{- if .hasVolumes }}
{{- $_ := set (set $pod "fsGroup" .group) "fsGroupChangePolicy" "OnRootMismatch" }}
{{- end }}
{{- $_ := set (set . "defaultPod" (toJson $pod)) "defaultContainer" (toJson $container) }}
{{- if and .root.midships.openShift (not .keepsIds) }}
{{- $pod = omit $pod "runAsUser" "runAsGroup" "fsGroup" }}
{{- end }}
{{- include "midships-console@0.8.0.override" (list $container .root.Values.containerSecurityContext .overrides.containerSecurityContext) }}
{{- include "midships-console@0.8.0.override" (list $pod .root.Values.podSecurityContext .overrides.securityContext) }}
{{- /* Without an fsGroup, mounted Secrets belong to root. OpenShift assigns one. */}}
{{- $_ := set . "secretMode" (ternary "0440" "0444" (or .root.midships.openShift (hasKey $pod "fsGroup"))) }}
{{- $_ := set (set . "pod" $pod) "container" $container }}
{{- end }}

{{/* A pod's security context, from the result of resolveSecurity. */}}
{{- define "midships-console@0.8.0.podSecurityContext" -}}
{{- if ne (toJson .pod) .defaultPod }}
{{- toYaml .pod }}
{{- else -}}
runAsNonRoot: true
runAsUser: {{ .user }}
runAsGroup: {{ .group }}
{{- if .hasVolumes }}
fsGroup: {{ .group }}
fsGroupChangePolicy: OnRootMismatch
{{- end }}
seccompProfile:
  type: RuntimeDefault
{{- end }}
{{- end }}

{{/* A container's security context, from the result of resolveSecurity. */}}
{{- define "midships-console@0.8.0.containerSecurityContext" -}}
{{- if ne (toJson .container) .defaultContainer }}
{{- toYaml .container }}
{{- else -}}
allowPrivilegeEscalation: false
readOnlyRootFilesystem: true
capabilities:
  drop:
    - ALL
{{- end }}
{{- end }}
