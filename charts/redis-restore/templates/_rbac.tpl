{{/* Binds the Role $.role to the ServiceAccount of the same name. */}}
{{- define "redis-restore@0.8.0.bindOwnRole" -}}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ $.role }}
subjects:
  - kind: ServiceAccount
    name: {{ $.role }}
    namespace: {{ $.Release.Namespace | quote }}
{{- end }}

{{/* The Role rules of a Job that holds the lease of the release $.target. */}}
{{- define "redis-restore@0.8.0.leaseRules" -}}
- apiGroups: [""]
  resources: [configmaps]
  resourceNames: ["{{ $.target }}-journal", "{{ $.target }}-operations"{{ with $.ownJournal }}, "{{ . }}"{{ end }}]
  verbs: [get, update]
- apiGroups: [""]
  resources: [configmaps]
  resourceNames: ["{{ $.target }}-after"]
  verbs: [get]
# To yield to Helm's hook Jobs.
- apiGroups: [batch]
  resources: [jobs]
  resourceNames: ["{{ $.target }}-before"{{ if not $.restores }}, "{{ $.target }}-after"{{ end }}]
  verbs: [get]
- apiGroups: [""]
  resources: [events]
  verbs: [create]
{{- end }}

{{/* The Role rules of a Job that restores the release $.target. */}}
{{- define "redis-restore@0.8.0.restoreRules" -}}
# The record of a finished restore, which lives as long as the PVCs.
- apiGroups: [""]
  resources: [configmaps]
  resourceNames: ["{{ $.target }}-restored"]
  verbs: [create, patch]
- apiGroups: [""]
  resources: [persistentvolumeclaims]
  verbs: [list]
# To admit clients.
- apiGroups: [""]
  resources: [configmaps]
  resourceNames: ["{{ $.target }}-configuration"]
  verbs: [get, patch]
{{- end }}
