{{/* Binds the Role $.role to the ServiceAccount of the same name. */}}
{{- define "rocketmq-topic-transfer@0.8.0.bindOwnRole" -}}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ $.role }}
subjects:
  - kind: ServiceAccount
    name: {{ $.role }}
    namespace: {{ $.Release.Namespace | quote }}
{{- end }}
