{{/* The pod of `helm test`. */}}
<% from "shared/hooks" import log_policy %>
<% from "shared/macros" import hook_pod %>
apiVersion: v1
kind: Pod
metadata:
  name: {{ include "<< chart >>.fullName" . }}-check
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "<< chart >>.podLabels" . | nindent 4 }}
    midships/component: hook
    {{- with .Values.hook.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  annotations:
    helm.sh/hook: test
    helm.sh/hook-weight: "1"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    << log_policy() >>
    {{- with include "<< chart >>.jobAnnotations" (dict "root" . "annotations" .Values.hook.annotations) }}
    {{- . | nindent 4 }}
    {{- end }}
spec:
  activeDeadlineSeconds: 600
<< hook_pod(2, "after", "redis-check, --desired, /etc/midships/desired.json", '{{ include "' ~ chart ~ '.fullName" . }}', "false") >>
