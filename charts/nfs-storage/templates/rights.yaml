{{- include "nfs-storage@0.8.0.prepare" . -}}
{{/* The provisioner's account, and exactly what it may do. */}}
{{- $name := include "nfs-storage@0.8.0.fullName" . }}
{{- $lock := include "nfs-storage@0.8.0.lockName" . }}
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "nfs-storage@0.8.0.metadata" (merge (dict "name" $name "userAnnotations" (include "nfs-storage@0.8.0.serviceAccountAnnotations" $ | fromJson)) $) | nindent 2 }}
automountServiceAccountToken: false
---
# Claims, and events about them, are in any namespace; volumes and classes are in none.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  {{- include "nfs-storage@0.8.0.metadata" (merge (dict "isClusterScoped" true "name" (include "nfs-storage@0.8.0.clusterName" $)) $) | nindent 2 }}
rules:
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    verbs: [list, watch]
  - apiGroups: [""]
    resources: [persistentvolumes]
    verbs: [get, list, watch, create, delete]
  - apiGroups: [storage.k8s.io]
    resources: [storageclasses]
    verbs: [get, list, watch]
  - apiGroups: [""]
    resources: [events]
    verbs: [create, patch]
  {{- if eq .Values.storageClass.volumeBindingMode "WaitForFirstConsumer" }}
  # The node that the scheduler has chosen for the first pod.
  - apiGroups: [""]
    resources: [nodes]
    verbs: [get]
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  {{- include "nfs-storage@0.8.0.metadata" (merge (dict "isClusterScoped" true "name" (include "nfs-storage@0.8.0.clusterName" $)) $) | nindent 2 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: {{ include "nfs-storage@0.8.0.clusterName" . }}
subjects:
  - kind: ServiceAccount
    name: {{ $name }}
    namespace: {{ .Release.Namespace | quote }}
---
# The lock of the pod that works: this version of the provisioner keeps it in an object of the kind Endpoints.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- include "nfs-storage@0.8.0.metadata" (merge (dict "name" $name) $) | nindent 2 }}
rules:
  - apiGroups: [""]
    resources: [endpoints]
    resourceNames: [{{ $lock }}]
    verbs: [get, update]
  # What is to be made has no name yet.
  - apiGroups: [""]
    resources: [endpoints]
    verbs: [create]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  {{- include "nfs-storage@0.8.0.metadata" (merge (dict "name" $name) $) | nindent 2 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ $name }}
subjects:
  - kind: ServiceAccount
    name: {{ $name }}
    namespace: {{ .Release.Namespace | quote }}
