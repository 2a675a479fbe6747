{{- include "redis@0.8.0.prepare" . -}}
{{/* The pod of `helm test`. */}}
apiVersion: v1
kind: Pod
metadata:
  name: {{ include "redis@0.8.0.fullName" . }}-check
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "redis@0.8.0.podLabels" . | nindent 4 }}
    midships/component: hook
    {{- with .Values.hook.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  annotations:
    helm.sh/hook: test
    helm.sh/hook-weight: "1"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    {{- with include "redis@0.8.0.logPolicy" $ }}{{ . | nindent 4 }}{{ end }}
    {{- with include "redis@0.8.0.jobAnnotations" (dict "root" . "annotations" .Values.hook.annotations) }}
    {{- . | nindent 4 }}
    {{- end }}
spec:
  activeDeadlineSeconds: 600
  {{- include "redis@0.8.0.hookPod" (merge (dict "account" (include "redis@0.8.0.fullName" .)
          "args" "redis-check, --desired, /etc/midships/desired.json" "phase" "after") $) | nindent 2 }}
